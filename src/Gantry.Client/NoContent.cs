namespace Gantry.Client;

/// <summary>The response of a route that returns no body.</summary>
public sealed record NoContent;
