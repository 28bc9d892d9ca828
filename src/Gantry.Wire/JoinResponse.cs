using Gantry.Model.Ids;

namespace Gantry.Wire;

/// <summary>The information that a node needs to reconnect on its own.</summary>
/// <param name="Certificate">The node's certificate, PEM.</param>
/// <param name="Authorities">PEM of every CA that may have signed manager certificates, the current one first.</param>
/// <param name="Managers">Addresses of the managers, <c>https://host:port</c>.</param>
public sealed record JoinResponse(
    NodeId NodeId,
    string NodeName,
    string ClusterId,
    string Certificate,
    string Authorities,
    IReadOnlyList<string> Managers
)
{
    /// <summary>When the certificate was issued, by the manager's clock. Its validity starts earlier.</summary>
    public DateTimeOffset IssuedAt { get; init; }
}
