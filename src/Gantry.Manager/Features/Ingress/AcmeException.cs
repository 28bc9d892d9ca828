namespace Gantry.Manager.Features.Ingress;

/// <summary>An ACME request failed. The message includes the server's reason, if any.</summary>
internal sealed class AcmeException(string message) : Exception(message)
{
    /// <summary>The server could not validate the challenge. Another challenge type may work.</summary>
    public bool IsUnproven { get; init; }

    /// <summary>The retry delay requested by the server; null if it sent none.</summary>
    public TimeSpan? RetryAfter { get; init; }
}
