using System.Net;
using Gantry.Manager.State;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Reconcile;

/// <summary>
/// Finds tasks that still hold a host port, a fixed address or a subnet that the stack's file now gives to another service
/// or network: they stop first, and the new owner waits for them. Pure.
/// </summary>
internal static class ExclusiveResourceHandover
{
    public static bool IsNeededBy(Snapshot state, Service service) =>
        service.Container is var container
        && (container.HostPorts.Count > 0 || container.Networks.Any(n => n.Ipv4Address is not null || n.Ipv6Address is not null || SubnetOf(state, n) is not null));

    /// <returns>What the service waits for, for display; null when nobody else holds what it needs.</returns>
    public static string? Waiting(Snapshot state, Service service)
    {
        if (service.IsRemoved || !IsNeededBy(state, service))
            return null;
        return (from other in state.ServicesOf(service.Stack)
                where other.Id != service.Id
                from task in state.TasksOf(other.Id)
                where task is { HoldsResources: true, IsLost: false }
                let resource = HasGivenUp(state, other, task) ? Shared(state, SpecOf(state, task), service.Container) : Taken(task, service.Container)
                where resource is not null
                select $"waiting for {task.Name} to stop, which still has {resource}").FirstOrDefault();
    }

    /// <summary>The addresses that the stack's file fixes for other services, and not for this one.</summary>
    public static IEnumerable<TaskAddress> AddressesOfOthers(Snapshot state, Service service) =>
        state.ServicesOf(service.Stack).Where(other => !other.IsRemoved && other.Id != service.Id)
            .SelectMany(other => other.Container.FixedAddresses())
            .Except(service.Container.FixedAddresses())
            .Select(a => new TaskAddress(a.Network, a.Address));

    private static string? Taken(ServiceTask task, ContainerSpec wanted) =>
        wanted.FixedAddresses().Where(a => task.Observed.Addresses.Contains(new TaskAddress(a.Network, a.Address))).Select(a => $"address {a.Address}").FirstOrDefault();

    /// <summary>Whether an outdated task of the service holds what the newest file gives to another service or network.</summary>
    public static bool IsHeldBy(Snapshot state, Service service, ServiceTask outdated) =>
        SpecOf(state, outdated) is { } held && IsHeldBy(state, service, held);

    /// <summary>As above, for any task with these containers.</summary>
    public static bool IsHeldBy(Snapshot state, Service service, ContainerSpec held) =>
        state.ServicesOf(service.Stack).Any(other => !other.IsRemoved && (other.Id == service.Id
            ? SharedSubnet(state, held, other.Container) is not null
            : Shared(state, held, other.Container) is not null && Shared(state, service.Container, other.Container) is null));

    /// <summary>What a change takes from the running tasks of a service and gives to another service or network.</summary>
    /// <returns>User-facing text, for example <c>port 8080/tcp moves from a to b</c>.</returns>
    public static IEnumerable<string> Handovers(Snapshot before, Service old, Snapshot after)
    {
        var running = before.TasksOf(old.Id).Where(t => t is { HoldsResources: true, IsLost: false }).ToList();
        if (running.Count == 0)
            return [];
        var kept = after.Find(old.Id) is { IsRemoved: false } next ? HeldBy(next.Container, []) : [];
        var moving = HeldBy(old.Container, running).Except(kept).ToList();
        var owners = after.ServicesOf(old.Stack).Where(s => !s.IsRemoved).ToList();
        var moves = from owner in owners
                    where owner.Id != old.Id
                    from resource in moving.Intersect(HeldBy(owner.Container, []))
                    select $"{resource} moves from {old.Name} to {owner.Name}";
        var renamed = from attachment in old.Container.Networks
                      let subnet = SubnetOf(before, attachment)
                      where subnet is not null
                      from other in owners.SelectMany(o => o.Container.Networks)
                      where other.Network != attachment.Network && SubnetOf(after, other) is { } taken && taken.Overlaps(subnet.Value)
                      select $"subnet {subnet} moves from network {attachment.Network} to {other.Network}";
        return moves.Concat(renamed).Distinct();
    }

    /// <param name="tasks">Their engines may have given them addresses that no file had fixed.</param>
    private static IEnumerable<string> HeldBy(ContainerSpec container, IEnumerable<ServiceTask> tasks) =>
        PortsOf(container).Concat(container.FixedAddresses().Select(a => a.Address).Concat(tasks.SelectMany(t => t.Observed.Addresses).Select(a => a.Address)).Select(a => $"address {a}"));

    /// <summary>Whether two containers of this spec cannot run beside each other on one node.</summary>
    public static bool HasAny(ContainerSpec container) => PortsOf(container).Any() || container.FixedAddresses().Any();

    private static bool HasGivenUp(Snapshot state, Service owner, ServiceTask task) => owner.IsRemoved || IsHeldBy(state, owner, task);

    private static ContainerSpec? SpecOf(Snapshot state, ServiceTask task) => state.FindRevision(task.ServiceId, task.Revision)?.Container;

    /// <returns>What both cannot have at the same time, for display.</returns>
    private static string? Shared(Snapshot state, ContainerSpec? held, ContainerSpec wanted)
    {
        if (held is null)
            return null;
        var addresses = held.FixedAddresses().Intersect(wanted.FixedAddresses()).Select(a => $"address {a.Address}");
        return PortsOf(held).Intersect(PortsOf(wanted)).Concat(addresses).FirstOrDefault() ?? SharedSubnet(state, held, wanted);
    }

    private static string? SharedSubnet(Snapshot state, ContainerSpec held, ContainerSpec wanted) =>
        (from old in held.Networks
         let subnet = SubnetOf(state, old)
         where subnet is not null
         where wanted.Networks.Any(n => n.Network != old.Network && SubnetOf(state, n) is { } other && other.Overlaps(subnet.Value))
         select $"subnet {subnet}").FirstOrDefault();

    // The engine chooses a free number for a port without one.
    private static IEnumerable<string> PortsOf(ContainerSpec container) =>
        container.HostPorts.Where(p => p.Published > 0).Select(p => $"port {p.Published}/{p.Protocol}");

    private static IPNetwork? SubnetOf(Snapshot state, NetworkAttachment attachment) =>
        state.FindNetwork(attachment.Network) is { Spec: { External: false, Subnet: { } subnet } } && IPNetwork.TryParse(subnet, out var range) ? range : null;
}
