using System.Net;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Finds tasks that still hold a host port, a fixed address or a subnet that the stack's file now gives to another
/// service or network: they stop first, and the new owner waits for them. Pure.
/// </summary>
internal static class ExclusiveResourceHandover
{
    public static bool IsNeededBy(Snapshot state, Service service) => ClaimsAny(state, service.Container);

    private static bool ClaimsAny(Snapshot state, ContainerSpec container) =>
        container.HostPorts.Count > 0
        || container.Networks.Any(n =>
            n.Ipv4Address is not null || n.Ipv6Address is not null || GetSubnet(state, n) is not null
        );

    /// <returns>Null if no other service holds a resource that this one needs.</returns>
    public static StartBlocker? FindBlocker(Snapshot state, Service service)
    {
        if (service.IsRemoved || !IsNeededBy(state, service))
            return null;
        foreach (var other in state.GetServices(service.Stack).Where(other => other.Id != service.Id))
        {
            foreach (var task in state.GetTasks(other.Id).Where(IsHolding))
            {
                var resource = HasGivenUp(state, other, task)
                    ? FindConflict(state, FindSpec(state, task), service.Container)
                    : FindTakenAddress(task, service.Container);
                if (resource is not null)
                    return new StartBlocker($"waiting for {task.Name} to stop, which still has {resource}", other.Name);
            }
        }

        return null;
    }

    private static bool IsHolding(ServiceTask task) => task is { HoldsResources: true, IsLost: false };

    /// <summary>The addresses that the stack's file fixes for other services, and not for this one.</summary>
    public static IEnumerable<TaskAddress> FindAddressesReservedForOthers(Snapshot state, Service service) =>
        state
            .GetServices(service.Stack)
            .Where(other => !other.IsRemoved && other.Id != service.Id)
            .SelectMany(other => other.Container.GetFixedAddresses())
            .Except(service.Container.GetFixedAddresses())
            .Select(a => new TaskAddress(a.Network, a.Address));

    private static string? FindTakenAddress(ServiceTask task, ContainerSpec desired) =>
        desired
            .GetFixedAddresses()
            .Where(a => task.Observed.Addresses.Contains(new TaskAddress(a.Network, a.Address)))
            .Select(a => $"address {a.Address}")
            .FirstOrDefault();

    /// <summary>
    /// Whether an outdated task of the service holds what the newest file gives to another service or network.
    /// </summary>
    public static bool IsHeldBy(Snapshot state, Service service, ServiceTask outdated) =>
        FindSpec(state, outdated) is { } held && IsHeldBy(state, service, held);

    /// <summary>
    /// Whether a task with these containers holds a resource that the newest file gives to another service or network.
    /// </summary>
    public static bool IsHeldBy(Snapshot state, Service service, ContainerSpec held)
    {
        if (!ClaimsAny(state, held))
            return false;
        return state
            .GetServices(service.Stack)
            .Any(other => !other.IsRemoved && TakesOver(state, other, service, held));
    }

    private static bool TakesOver(Snapshot state, Service next, Service holder, ContainerSpec held)
    {
        if (next.Id == holder.Id)
            return FindSharedSubnet(state, held, next.Container) is not null;
        if (FindConflict(state, held, next.Container) is null)
            return false;
        var isStillWanted = FindConflict(state, holder.Container, next.Container) is not null;
        return !isStillWanted;
    }

    /// <summary>
    /// Describes the resources that a change transfers from a service's running tasks to another service or network.
    /// </summary>
    /// <returns>Descriptions of the handovers, for example <c>port 8080/tcp moves from a to b</c>.</returns>
    public static IEnumerable<string> DescribeHandovers(Snapshot before, Service old, Snapshot after)
    {
        var running = before.GetTasks(old.Id).Where(IsHolding).ToList();
        if (running.Count == 0)
            return [];
        var retained = after.Find(old.Id) is { IsRemoved: false } next ? GetHeldResources(next.Container, []) : [];
        var moving = GetHeldResources(old.Container, running).Except(retained).ToList();
        var owners = after.GetServices(old.Stack).Where(s => !s.IsRemoved).ToList();
        var handovers = new List<string>();
        foreach (var owner in owners.Where(owner => owner.Id != old.Id))
        {
            var taken = moving.Intersect(GetHeldResources(owner.Container, []));
            handovers.AddRange(taken.Select(resource => $"{resource} moves from {old.Name} to {owner.Name}"));
        }

        var wanted = owners.SelectMany(owner => owner.Container.Networks).ToList();
        foreach (var attachment in old.Container.Networks)
        {
            if (GetSubnet(before, attachment) is not { } subnet)
                continue;
            foreach (var other in wanted.Where(other => TakesSubnet(after, other, attachment, subnet)))
                handovers.Add($"subnet {subnet} moves from network {attachment.Network} to {other.Network}");
        }

        return handovers.Distinct();
    }

    /// <param name="tasks">Their engines may have given them addresses that no file had fixed.</param>
    private static IEnumerable<string> GetHeldResources(ContainerSpec container, IEnumerable<ServiceTask> tasks)
    {
        var fixedAddresses = container.GetFixedAddresses().Select(a => a.Address);
        var givenAddresses = tasks.SelectMany(t => t.Observed.Addresses).Select(a => a.Address);
        var addresses = fixedAddresses.Concat(givenAddresses).Select(address => $"address {address}");
        return GetPorts(container).Concat(addresses);
    }

    /// <summary>Whether two containers of this spec cannot run beside each other on one node.</summary>
    public static bool HasAny(ContainerSpec container) =>
        GetPorts(container).Any() || container.GetFixedAddresses().Any();

    private static bool HasGivenUp(Snapshot state, Service owner, ServiceTask task) =>
        owner.IsRemoved || IsHeldBy(state, owner, task);

    private static ContainerSpec? FindSpec(Snapshot state, ServiceTask task) =>
        state.FindRevision(task.ServiceId, task.Revision)?.Container;

    /// <returns>A description of the resource that the two services cannot hold at the same time.</returns>
    private static string? FindConflict(Snapshot state, ContainerSpec? held, ContainerSpec desired)
    {
        if (held is null)
            return null;
        var addresses = held.GetFixedAddresses()
            .Intersect(desired.GetFixedAddresses())
            .Select(a => $"address {a.Address}");
        return GetPorts(held).Intersect(GetPorts(desired)).Concat(addresses).FirstOrDefault()
            ?? FindSharedSubnet(state, held, desired);
    }

    private static string? FindSharedSubnet(Snapshot state, ContainerSpec held, ContainerSpec desired)
    {
        foreach (var old in held.Networks)
        {
            if (
                GetSubnet(state, old) is { } subnet
                && desired.Networks.Any(next => TakesSubnet(state, next, old, subnet))
            )
                return $"subnet {subnet}";
        }

        return null;
    }

    private static bool TakesSubnet(Snapshot state, NetworkAttachment next, NetworkAttachment old, IPNetwork subnet) =>
        next.Network != old.Network && GetSubnet(state, next) is { } wanted && wanted.Overlaps(subnet);

    // The engine chooses a free number for a port without one.
    private static IEnumerable<string> GetPorts(ContainerSpec container) =>
        container.HostPorts.Where(p => p.Published > 0).Select(p => $"port {p.Published}/{p.Protocol}");

    private static IPNetwork? GetSubnet(Snapshot state, NetworkAttachment attachment) =>
        state.FindNetwork(attachment.Network) is { Spec: { External: false, Subnet: { } subnet } }
        && IPNetwork.TryParse(subnet, out var range)
            ? range
            : null;
}
