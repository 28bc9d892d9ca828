using Gantry.Model.Ids;
using Gantry.Wire;

namespace Gantry.Worker.Tasks;

/// <summary>A message to <see cref="NodeTaskReconciler"/>. A closed set.</summary>
internal abstract record NodeTaskReconcilerMessage
{
    private NodeTaskReconcilerMessage() { }

    public sealed record AssignmentsReceived(Assignments Assignments) : NodeTaskReconcilerMessage;

    /// <summary>The task's container has changed.</summary>
    public sealed record ContainerChanged(TaskId Task) : NodeTaskReconcilerMessage;

    /// <summary>The task's container is running: it now has addresses and a port on each bridge.</summary>
    public sealed record ContainerStarted(TaskId Task) : NodeTaskReconcilerMessage;

    /// <summary>The task's runner is finished.</summary>
    public sealed record RunnerCompleted(TaskId Task) : NodeTaskReconcilerMessage;

    /// <summary>The manager has been unreachable for this long.</summary>
    public sealed record ManagerUnreachable(TimeSpan Since) : NodeTaskReconcilerMessage
    {
        /// <summary>The volumes of this node that other nodes know to be stale.</summary>
        public IReadOnlyList<StaleVolume> StaleVolumes { get; init; } = [];
    }

    /// <summary>Reconcile everything, because the interval has passed or the engine was down.</summary>
    public sealed record Resync : NodeTaskReconcilerMessage;
}
