using Gantry.Manager.Orchestration.Endpoints;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Services;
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
        (ImagesToKeep, SpareImages) = same is null
            ? GetRetainedImages(state, before)
            : (same.ImagesToKeep, same.SpareImages);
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

    /// <summary>Those of <see cref="ImagesToKeep"/> that neither the current nor the previous version of a service needs.</summary>
    public IReadOnlyList<string> SpareImages { get; }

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

    private static (IReadOnlyList<string> All, IReadOnlyList<string> Spare) GetRetainedImages(
        Snapshot state,
        ClusterWideAssignments? before
    )
    {
        var all = GetImages(state.Services.SelectMany(service => state.GetRevisions(service.Id)));
        var recent = GetImages(state.Services.SelectMany(service => GetRecentRevisions(state, service)));
        return (all.ReuseIfEqual(before?.ImagesToKeep), all.Except(recent).ToList().ReuseIfEqual(before?.SpareImages));
    }

    private static IEnumerable<ServiceRevision> GetRecentRevisions(Snapshot state, Service service) =>
        state
            .GetRevisions(service.Id)
            .Where(revision =>
                service.Revision - revision.Number is 0 or 1 || revision.Number == service.Rollout?.FromRevision
            );

    private static List<string> GetImages(IEnumerable<ServiceRevision> revisions) =>
        [
            .. revisions
                .SelectMany(r => (string?[])[.. r.Container.GetImages(), r.ImageIdentity])
                .OfType<string>()
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
}
