using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Precondition on the version of a node that the caller last read: <c>If-Match</c> with its ETag.</summary>
/// <param name="Seen">The ETag that the client sent, or null if it sent none.</param>
internal sealed record NodeEtagPrecondition(string? Seen)
{
    public static readonly NodeEtagPrecondition None = new((string?)null);

    private const int TagLength = 16;

    /// <summary>
    /// The ETag of a node. It covers only the settings that users change: heartbeats update the node's usage every few
    /// seconds, so an ETag based on its revision would be outdated before anybody could use it.
    /// </summary>
    public static string GetETag(Node node)
    {
        var decided = new NodeUpdateRequest(
            node.Availability,
            new SortedDictionary<string, string>(node.Labels.ToDictionary(), StringComparer.Ordinal)
        )
        {
            GpuSharing = node.GpuSharing,
        };
        return StableHash.ComputeSha256Hex(
            JsonSerializer.SerializeToUtf8Bytes(decided, ApiJsonContext.Default.NodeUpdateRequest)
        )[..TagLength];
    }

    /// <returns>Null if the precondition is met.</returns>
    public PreconditionFailure? Check(Node node) =>
        Seen is null || Seen == GetETag(node)
            ? null
            : new PreconditionFailure(
                $"The availability or labels of node '{node.Name}' have changed since they were read. Read them again, then retry."
            );
}
