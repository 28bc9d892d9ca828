using System.Net;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>
/// The containers that get requests from outside for a service, for one snapshot: published ports and ingress route to
/// them. Pure. Lists that are unchanged since the previous snapshot are the same objects.
/// </summary>
internal sealed class ServiceEndpoints
{
    private readonly Snapshot _state;
    private readonly DnsPublishedNodes _nodes;
    private readonly Dictionary<ServiceId, CachedEndpoints> _known = [];
    private readonly Dictionary<ServiceId, CachedEndpoints> _before;

    private ServiceEndpoints(Snapshot state, DnsPublishedNodes nodes, ServiceEndpoints? before) =>
        (_state, _nodes, _before) = (state, nodes, before?._known ?? []);

    public static ServiceEndpoints Build(Snapshot state, DnsPublishedNodes nodes, ServiceEndpoints? before = null) =>
        new(state, nodes, before);

    /// <summary>
    /// Returns the endpoints of a service. Not thread-safe: call it for all required services before sharing this
    /// object.
    /// </summary>
    public IReadOnlyList<ServiceEndpoint> GetForService(Service service)
    {
        if (!_known.TryGetValue(service.Id, out var known))
            _known[service.Id] = known = Read(service, _before.GetValueOrDefault(service.Id));
        return known.All;
    }

    private CachedEndpoints Read(Service service, CachedEndpoints? before)
    {
        var (tasks, serving) = (_state.GetTasksChangeToken(service.Id), service.ServingRevision);
        if (
            before is not null
            && ReferenceEquals(before.Tasks, tasks)
            && before.Serving == serving
            && ReferenceEquals(before.Nodes, _nodes.Names)
        )
            return before;

        // A node that misses heartbeats still routes its local clients to its own tasks.
        var selected = ServingTaskSelector.Select(_state, service.Id, serving);
        var local = ServiceTask.FilterServing(_state.GetTasks(service.Id), serving);
        var isFallback = selected.Count + local.Count == 0;
        if (isFallback)
            selected = [.. ServingTaskSelector.SelectFallbacks(_state, service.Id, serving)];
        var sharedIds = selected.Select(t => t.Id).ToHashSet();
        List<ServiceEndpoint> all =
        [
            .. from task in selected.UnionBy(local, t => t.Id)
            orderby task.Slot, task.CreatedAt, task.Id
            let endpoint = CreateEndpoint(service, task)
            where endpoint is not null
            select endpoint with
            {
                Revision = task.Revision,
                IsPortClosed = task.Observed.IsPortClosed,
                Ports = task.Observed.Ports,
                IsFallback = isFallback,
                IsShared = endpoint.IsShared && sharedIds.Contains(task.Id),
            },
        ];

        // A fixed address of a global service is the same on every node.
        var repeated = all.Where(e => e.IsShared)
            .GroupBy(e => e.Address, StringComparer.Ordinal)
            .Where(group => group.Count() > 1)
            .Select(group => group.Key)
            .ToHashSet();
        if (repeated.Count > 0)
            all = [.. all.Select(e => repeated.Contains(e.Address) ? e with { IsShared = false } : e)];
        return new CachedEndpoints(
            tasks,
            serving,
            _nodes.Names,
            before is not null && before.All.SequenceEqual(all) ? before.All : all
        );
    }

    // An address on an external network may exist on other nodes too.
    private ServiceEndpoint? CreateEndpoint(Service service, ServiceTask task)
    {
        if (task.NodeId is not { } id || _state.Find(id) is not { } node)
            return null;
        if (task.Observed.Addresses.Count == 0)
            return service.Container.Namespaces?.Network == "host"
                ? new ServiceEndpoint(id, "127.0.0.1", IsShared: false)
                : null;
        var range = NodeSubnetCalculator.GetNodeRange(_state.Settings.AddressPool, node.Index);
        var shared = task.Observed.Addresses.FirstOrDefault(a => range.Contains(IPAddress.Parse(a.Address)))
            ?? task.Observed.Addresses.FirstOrDefault(a =>
                _state.FindNetwork(a.Network) is { Spec.HasOneSubnet: true }
            );
        return new ServiceEndpoint(id, (shared ?? task.Observed.Addresses[0]).Address, shared is not null);
    }

    private sealed record CachedEndpoints(
        object? Tasks,
        int? Serving,
        object Nodes,
        IReadOnlyList<ServiceEndpoint> All
    );
}

/// <summary>The address of one container that serves a service.</summary>
/// <param name="IsShared">Whether other nodes can reach the endpoint.</param>
internal sealed record ServiceEndpoint(NodeId Node, string Address, bool IsShared)
{
    /// <summary>
    /// The service revision that the container runs. During an update, it determines the container's ports.
    /// </summary>
    public int Revision { get; init; }

    /// <inheritdoc cref="ObservedTaskStatus.IsPortClosed"/>
    public bool IsPortClosed { get; init; }

    /// <inheritdoc cref="ObservedTaskStatus.Ports"/>
    public TaskPorts? Ports { get; init; }

    public bool IsListening(IngressRoute route) => Ports?.IsListening(route.Port) == true;

    /// <summary>It gets traffic only from nodes that reach no manager. This holds for all endpoints of a service, or for none.</summary>
    public bool IsFallback { get; init; }

    public bool IsReachableFrom(NodeId node) => IsShared || Node == node;

    /// <returns>
    /// The spec last deployed for the container's revision; null if that revision is current or unknown.
    /// </returns>
    public ServiceSpec? FindPreviousSpec(Snapshot state, Service service) =>
        Revision == service.Revision ? null : state.FindRevision(service.Id, Revision)?.FileSpec;
}
