using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Wire;

/// <summary>
/// The first message of a worker: the protocol versions that it supports, and the properties of its node.
/// </summary>
public sealed record WorkerHello(
    NodeId NodeId,
    string Hostname,
    string Address,
    int MinVersion,
    int MaxVersion,
    ReportedNodeProperties Facts
)
{
    /// <summary>
    /// A random value per process: if two processes connect for one node at the same time, two machines share a copied
    /// data folder.
    /// </summary>
    public string? Process { get; init; }

    /// <inheritdoc cref="NodeReport.ForeignRanges"/>
    public IReadOnlyList<string>? ForeignRanges { get; init; }

    /// <inheritdoc cref="WireGuardIdentity"/>
    public WireGuardIdentity? Mesh { get; init; }

    /// <inheritdoc cref="Node.Version"/>
    public string? Version { get; init; }

    /// <summary>Null if the worker has had no assignments.</summary>
    public FollowedRevision? Followed { get; init; }
}
