namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>An ACME request failed. The message includes the server's reason, if any.</summary>
internal sealed class AcmeException(string message) : Exception(message)
{
    /// <summary>The server could not validate the challenge. Another challenge type may work.</summary>
    public bool IsUnproven { get; init; }

    /// <summary>The server has found no address for the host, or a CAA record that forbids it. Any challenge would fail.</summary>
    public bool IsCausedByDns { get; init; }

    /// <summary>The retry delay requested by the server; null if it sent none.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>The server refuses orders for the <see cref="FailedValidationLimit"/>. Only the text tells its limits apart.</summary>
    public bool IsAtValidationLimit =>
        RetryAfter is not null && Message.Contains("too many failed authorizations", StringComparison.Ordinal);
}
