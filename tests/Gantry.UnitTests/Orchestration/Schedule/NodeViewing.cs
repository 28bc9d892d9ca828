using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>Builds scheduler nodes from task lists, without a store.</summary>
internal static class NodeViewing
{
    extension(SchedulerNode)
    {
        /// <summary>
        /// Sums the reservations of <paramref name="tasks"/>, as the store's indexes do for stored tasks.
        /// </summary>
        public static SchedulerNode Create(Node node, IReadOnlyList<PlacedTask> tasks) =>
            new(node)
            {
                Held = new ComputeResources(
                    tasks.Sum(task => task.Reservation.CpuNanos),
                    tasks.Sum(task => task.Reservation.MemoryBytes)
                )
                {
                    DiskBytes = tasks.Sum(task => task.Reservation.DiskBytes),
                },
                Tasks = tasks.Count,
                Counted = [.. tasks.SelectMany(task => task.Counted)],
                HostPorts =
                [
                    .. from task in tasks
                    from port in task.HostPorts
                    where port.Published > 0
                    select new PortInUse(port.HostIp, port.Published, port.Protocol, task.Name, task.Id),
                ],
            };
    }

    extension(PlacementRequest request)
    {
        /// <summary>Sets the service's existing task and failure counts on these nodes.</summary>
        public PlacementRequest Having(params (SchedulerNode On, int Tasks, int Failures)[] present) =>
            request with
            {
                Present =
                [
                    .. present.Select(entry => new TaskCountOnNode(entry.On.Node.Id, entry.Tasks, entry.Failures)),
                ],
            };
    }
}
