namespace Gantry.Manager.Features.Ingress;

/// <summary>An ACME server did not do what it was asked for; the message says why, as far as it told.</summary>
internal sealed class AcmeException(string message) : Exception(message)
{
    /// <summary>The server did not find the answer at the host. Another way may work.</summary>
    public bool IsUnproven { get; init; }

    /// <summary>How long the server wants to be left alone. Null: it did not say.</summary>
    public TimeSpan? RetryAfter { get; init; }
}
