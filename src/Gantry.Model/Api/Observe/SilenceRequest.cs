namespace Gantry.Model.Api;

/// <summary>Body of <c>PUT /v1/silences/{subject}</c>.</summary>
/// <param name="Duration">From now; at most 30 days.</param>
public sealed record SilenceRequest(TimeSpan Duration);
