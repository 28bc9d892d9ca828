using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Orchestration.Endpoints;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// The assignments of all nodes, for one snapshot. Pure. Only what the changes since the previous snapshot can affect is
/// derived again, and whatever is unchanged is the same object. See decision 0085.
/// </summary>
internal sealed class ClusterWideAssignments
{
    private readonly ServiceRoutingTables _tables;
    private readonly StackItems<ImageUse> _imageUses;
    private readonly RetainedImages _images;
    private readonly IReadOnlyList<string> _managers;
    private readonly HashSet<NodeId> _promoted;
    private readonly bool _secretsOnDisk;

    private ClusterWideAssignments(Snapshot state, ClusterWideAssignments? before, IReadOnlyList<string> managers)
    {
        _tables = ServiceRoutingTables.Build(state, before?._tables);
        _secretsOnDisk = state.Settings.SecretsOnDisk;
        _managers = managers.ReuseIfEqual(before?._managers);
        _promoted =
        [
            .. state.GetMembers().Where(member => member.Phase == ManagerPhase.Joining).Select(member => member.NodeId),
        ];
        Workloads = (before?.Workloads ?? NodeWorkloads.None).Update(_tables);

        _imageUses = (before?._imageUses ?? StackItems<ImageUse>.None).Update(Changes, RetainedImages.ListUses);
        _images = before?._images ?? RetainedImages.None;
        if (_imageUses != before?._imageUses)
            _images = _images.Update(_imageUses.All);
    }

    public Snapshot State => Changes.After;

    public SnapshotChanges Changes => _tables.Changes;

    public NodeWorkloads Workloads { get; }

    public NetworkServiceAddresses Names => _tables.Names;

    public PublishedPortRoutes Ports => _tables.Ports;

    public NodeIngressConfigs Ingress => _tables.Ingress;

    /// <param name="before">The result for an earlier snapshot. Null is slower, but gives the same result.</param>
    /// <param name="managers">The addresses of all managers.</param>
    public static ClusterWideAssignments Build(
        Snapshot state,
        ClusterWideAssignments? before = null,
        IReadOnlyList<string>? managers = null
    ) => new(state, before, managers ?? []);

    public AssignedManagers GetManagers(NodeId node) => new(_managers, _promoted.Contains(node));

    public AssignmentSources GetSources(NodeId node) =>
        new(
            Workloads.GetForNode(node),
            Ports.Mark,
            Ingress.Mark,
            _tables.Mesh.Mesh,
            _images,
            GetManagers(node),
            _secretsOnDisk
        );

    /// <inheritdoc cref="IManagerClient.ListServiceAddressesAsync"/>
    public IReadOnlyList<ServiceNetworkEndpoints> ListServiceAddresses() =>
        [
            .. State
                .Networks.Where(network => network.Spec is { SpansNodes: true, Internal: false })
                .SelectMany(network => Names.GetEndpoints(network.Name))
                .DistinctBy(service => service.FullName),
        ];
}
