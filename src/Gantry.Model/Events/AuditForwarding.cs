namespace Gantry.Model.Events;

/// <summary>Where the audit log is forwarded to, and how far that has come.</summary>
/// <param name="Address"><c>udp://</c>, <c>tcp://</c> or <c>tls://HOST:PORT</c>.</param>
/// <param name="SentUntil">The revision number of the last event that was sent.</param>
public sealed record AuditForwarding(string Address, long SentUntil = 0)
{
    public const string Name = "syslog";

    /// <summary>The CA of the server's certificate, as PEM. Null: the CAs that the leader's machine trusts.</summary>
    public string? CaCertificate { get; init; }

    /// <summary>A user has ended the forwarding. It is removed after one more attempt, which tells the server who did.</summary>
    public bool IsEnding { get; init; }

    /// <summary>Why the last attempt failed; null if it succeeded.</summary>
    public string? Problem { get; init; }
}
