using System.Net;
using Gantry.Wire;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>A plan that is in the kernel.</summary>
/// <param name="Interface">Name of the interface that leads to the other nodes.</param>
internal sealed record AppliedMeshConfig(MeshConfig Plan, string Interface)
{
    private readonly IReadOnlyList<IPNetwork> _ranges = ParseRanges(Plan.Others.Where(node => !node.IsUnreachable));

    /// <summary>Whether a container with this address runs on another node that can be reached.</summary>
    public bool CanReach(IPAddress address) => _ranges.Any(r => r.Contains(address));

    /// <inheritdoc cref="SilentPeerDetector.Silent"/>
    public IReadOnlyList<string> SilentPeers { get; init; } = [];

    /// <summary>The nodes that have missed their last ping while no manager is reachable.</summary>
    public IReadOnlyList<string> SuspectedPeers { get; init; } = [];

    /// <summary>Leaves out the backends on silent and broken nodes, unless there are no others: the link may be back already.</summary>
    public IReadOnlyList<T> PreferResponding<T>(IReadOnlyList<T> backends, Func<T, IPAddress> getAddress) =>
        Avoid(
            Plan.Others.Where(node =>
                node.IsUnreachable || SilentPeers.Concat(SuspectedPeers).Concat(Plan.UnreachedPeers).Contains(node.Name)
            ),
            backends,
            getAddress
        );

    /// <summary>Leaves out the backends on these nodes, unless there are no others.</summary>
    public static IReadOnlyList<T> Avoid<T>(
        IEnumerable<MeshNode> nodes,
        IReadOnlyList<T> backends,
        Func<T, IPAddress> getAddress
    )
    {
        var ranges = ParseRanges(nodes);
        if (ranges.Count == 0)
            return backends;
        var others = backends.Where(backend => !ranges.Exists(range => range.Contains(getAddress(backend)))).ToList();
        return others.Count > 0 ? others : backends;
    }

    private static List<IPNetwork> ParseRanges(IEnumerable<MeshNode> nodes) =>
        [.. nodes.SelectMany(MeshConfig.GetAllRanges).Select(range => IPNetwork.Parse(range))];
}
