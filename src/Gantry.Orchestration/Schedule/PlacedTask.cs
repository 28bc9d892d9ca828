using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Schedule;

/// <summary>A task that is assigned to a node and has not ended, with the resources that it holds there.</summary>
/// <param name="Service">The service's full name.</param>
internal sealed record PlacedTask(TaskId Id, string Service, NodeId Node, ComputeResources Reservation)
{
    /// <summary>
    /// Whether the task counts among the service's tasks on the node; false once it was told to stop.
    /// </summary>
    public bool IsLive { get; init; } = true;

    public IReadOnlyList<PublishedPort> HostPorts { get; init; } = [];

    public IReadOnlyList<DiscreteResource> Counted { get; init; } = [];

    /// <summary>The name shown in refusals: <c>shop_web.1</c>.</summary>
    public string Name { get; init; } = Service;

    /// <exception cref="InvalidOperationException">The task has no node yet.</exception>
    /// <param name="container">Null when the task's revision no longer exists.</param>
    public static PlacedTask From(ServiceTask task, ServiceSpec service, ContainerSpec? container) =>
        new(
            task.Id,
            $"{task.Stack}_{task.Service}",
            task.NodeId
                ?? throw new InvalidOperationException(
                    $"Task {task.Id} is not assigned to a node, so it reserves no resources."
                ),
            task.Reservation
        )
        {
            IsLive = task.IsLive,
            HostPorts = container?.HostPorts ?? [],
            Counted = container is null ? [] : DiscreteResource.FromSpec(service, container),
            Name = task.Name,
        };
}
