using Gantry.Manager.State;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>Finds where the sidecars of a service have their data. Pure.</summary>
internal static class SidecarVolumes
{
    /// <summary>Returns the services that share the network of this one, slot by slot, and have volumes.</summary>
    public static IEnumerable<Service> FindSidecars(Snapshot state, Service host) =>
        state
            .GetServices(host.Stack)
            .Where(sidecar =>
                sidecar is { IsRemoved: false, OneOffOf: null, Spec.Mode: ServiceMode.Replicated }
                && sidecar.Spec.Container.SidecarOf == host.Name
                && sidecar.GetVolumes(sidecar.Spec.Container).Any()
            );

    /// <summary>
    /// Returns the volumes of the sidecars of a slot, each with the node that has its data. While that node takes no tasks, the
    /// service runs elsewhere without its sidecar.
    /// </summary>
    public static IEnumerable<(Volume Volume, Node Home)> FindHomes(Snapshot state, Service host, int slot) =>
        from sidecar in FindSidecars(state, host)
        where slot <= sidecar.Spec.Replicas
        from use in state.GetUses(sidecar, sidecar.Spec.Container, slot, node: null)
        let node = use.FindHome(node: null) is { } home ? state.Find(home.Node) : null
        where node is { TakesTasks: true }
        select (use.Volume, node);

    /// <summary>Whether the data of a sidecar of the task is on another node.</summary>
    public static bool IsAway(Snapshot state, Service service, ServiceTask task) =>
        FindHomes(state, service, task.Slot).FirstOrDefault().Home is { } home && home.Id != task.NodeId;
}
