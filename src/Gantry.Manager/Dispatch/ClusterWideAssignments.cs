using Gantry.Manager.Orchestration.Endpoints;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Volumes;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// The part of the assignments that is not specific to one node, for one snapshot. Pure. Computed once for all nodes;
/// whatever is unchanged since the previous snapshot is the same object.
/// </summary>
internal sealed class ClusterWideAssignments
{
    private readonly ILookup<NodeId, Volume> _volumes;
    private readonly ServiceRoutingTables _endpoints;

    private ClusterWideAssignments(Snapshot state, ClusterWideAssignments? before)
    {
        State = state;
        Inputs = AssignmentInputs.FromSnapshot(state);
        var same = before?.Inputs == Inputs ? before : null;
        _endpoints = ServiceRoutingTables.Build(state, before?._endpoints);
        ImagesToKeep = same?.ImagesToKeep ?? GetRetainedImages(state).ReuseIfEqual(before?.ImagesToKeep);
        FixedAddresses = same?.FixedAddresses ?? GetFixedAddresses(state);
        _volumes = same?._volumes
            ?? state
                .Volumes.SelectMany(v => v.Nodes.Select(n => (Node: n, Volume: v)))
                .ToLookup(entry => entry.Node, entry => entry.Volume);
    }

    /// <inheritdoc cref="IManagerClient.ListServiceAddressesAsync"/>
    public IReadOnlyList<ServiceNetworkEndpoints> ListServiceAddresses() =>
        [
            .. State
                .Networks.Where(network => network.Spec is { SpansNodes: true, Internal: false })
                .SelectMany(network => Names.GetEndpoints(network.Name))
                .DistinctBy(service => service.FullName),
        ];

    public static ClusterWideAssignments Build(Snapshot state, ClusterWideAssignments? before = null) =>
        new(state, before);

    public Snapshot State { get; }

    /// <summary>Changes whenever any service, revision, network or volume changes.</summary>
    public AssignmentInputs Inputs { get; }

    public NetworkServiceAddresses Names => _endpoints.Names;

    public PublishedPortRoutes Ports => _endpoints.Ports;

    public MeshNodes Mesh => _endpoints.Mesh;

    public NodeIngressConfigs Ingress => _endpoints.Ingress;

    /// <summary>
    /// Images that every node keeps, whether it runs them now or not: a rollback or a moved task must not wait for a
    /// registry.
    /// </summary>
    public IReadOnlyList<string> ImagesToKeep { get; }

    /// <summary>The addresses that files fix for certain tasks, by network.</summary>
    public IReadOnlyDictionary<string, string[]> FixedAddresses { get; }

    public IEnumerable<Volume> GetNodeVolumes(NodeId node) => _volumes[node];

    private static Dictionary<string, string[]> GetFixedAddresses(Snapshot state) =>
        (
            from service in state.Services
            where !service.IsRemoved
            from address in service.Spec.Container.GetFixedAddresses()
            group address.Address by address.Network
        ).ToDictionary(network => network.Key, network => network.Distinct().Order(StringComparer.Ordinal).ToArray());

    private static List<string> GetRetainedImages(Snapshot state) =>
        [
            .. state
                .Services.SelectMany(s => state.GetRevisions(s.Id))
                .SelectMany(r => (string?[])[.. r.Container.GetImages(), r.ImageIdentity])
                .OfType<string>()
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
}
