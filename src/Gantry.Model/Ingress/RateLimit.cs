namespace Gantry.Model.Ingress;

/// <summary>For each client address.</summary>
public sealed record RateLimit(int Requests, TimeSpan Per);
