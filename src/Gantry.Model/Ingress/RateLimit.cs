namespace Gantry.Model.Ingress;

/// <summary>A request rate limit per client address.</summary>
public sealed record RateLimit(int Requests, TimeSpan Per);
