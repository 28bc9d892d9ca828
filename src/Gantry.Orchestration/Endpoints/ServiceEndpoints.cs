using System.Net;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Endpoints;

/// <summary>Finds the containers that get requests from outside for a service: published ports and ingress route to them. Pure.</summary>
internal static class ServiceEndpoints
{
    public static List<ServiceEndpoint> Find(Snapshot state, Service service)
    {
        // A node that misses heartbeats still routes its local clients to its own tasks.
        var selected = ServingTaskSelector.Select(state, service.Id, service.ServingRevision);
        var local = ServiceTask.FilterServing(state.GetTasks(service.Id), service.ServingRevision);
        var isFallback = selected.Count + local.Count == 0;
        if (isFallback)
            selected = [.. ServingTaskSelector.SelectFallbacks(state, service.Id, service.ServingRevision)];

        var selectedIds = selected.Select(task => task.Id).ToHashSet();
        List<ServiceEndpoint> endpoints = [];
        foreach (
            var task in selected.UnionBy(local, task => task.Id).OrderBy(task => (task.Slot, task.CreatedAt, task.Id))
        )
        {
            if (CreateEndpoint(state, service, task) is not { } endpoint)
                continue;
            endpoints.Add(
                endpoint with
                {
                    Revision = task.Revision,
                    IsPortClosed = task.Observed.IsPortClosed,
                    Ports = task.Observed.Ports,
                    IsFallback = isFallback,
                    IsShared = endpoint.IsShared && selectedIds.Contains(task.Id),
                }
            );
        }

        return KeepRepeatedAddressesLocal(endpoints);
    }

    // A fixed address of a global service is the same on every node.
    private static List<ServiceEndpoint> KeepRepeatedAddressesLocal(List<ServiceEndpoint> endpoints)
    {
        var counts = endpoints.Where(endpoint => endpoint.IsShared).CountBy(endpoint => endpoint.Address);
        var repeated = counts.Where(count => count.Value > 1).Select(count => count.Key).ToHashSet();
        return endpoints.ConvertAll(endpoint =>
            repeated.Contains(endpoint.Address) ? endpoint with { IsShared = false } : endpoint
        );
    }

    // An address on an external network may exist on other nodes too.
    private static ServiceEndpoint? CreateEndpoint(Snapshot state, Service service, ServiceTask task)
    {
        if (task.NodeId is not { } id || state.Find(id) is not { } node)
            return null;
        if (task.Observed.Addresses.Count == 0)
            return service.Container.Namespaces?.Network == "host"
                ? new ServiceEndpoint(id, "127.0.0.1", IsShared: false)
                : null;
        var range = NodeSubnetCalculator.GetNodeRange(state.Settings.AddressPool, node.Index);
        var shared = task.Observed.Addresses.FirstOrDefault(a => range.Contains(IPAddress.Parse(a.Address)))
            ?? task.Observed.Addresses.FirstOrDefault(a => state.FindNetwork(a.Network) is { Spec.HasOneSubnet: true });
        return new ServiceEndpoint(id, (shared ?? task.Observed.Addresses[0]).Address, shared is not null);
    }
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

    public bool IsReachableFrom(NodeId? node) => IsShared || Node == node;

    /// <returns>
    /// The spec last deployed for the container's revision; null if that revision is current or unknown.
    /// </returns>
    public ServiceSpec? FindPreviousSpec(Snapshot state, Service service) =>
        Revision == service.Revision ? null : state.FindRevision(service.Id, Revision)?.FileSpec;
}
