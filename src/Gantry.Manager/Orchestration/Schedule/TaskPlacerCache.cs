using Gantry.Manager.State;
using Gantry.Manager.State.Tables;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// The leader's placer, reused across rounds: as long as nodes and volumes are unchanged, only the resources held by
/// tasks are recomputed. It gives the same results as a new placer.
/// </summary>
internal sealed class TaskPlacerCache
{
    private TaskPlacer? _placer;
    private Snapshot _state = Snapshot.Empty;
    private IdTable<Node>? _nodes;
    private NameTable<Volume>? _volumes;
    private bool _isAtWork;

    /// <summary>Returns the placer for one cycle. Follow with <see cref="EndCycle"/>.</summary>
    public TaskPlacer BeginCycle(Snapshot state)
    {
        _state = state;
        var areSame = ReferenceEquals(state.Tables.Nodes, _nodes) && ReferenceEquals(state.Tables.Volumes, _volumes);
        (_nodes, _volumes) = (state.Tables.Nodes, state.Tables.Volumes);

        // If a failure interrupted a search, the placer still has temporary state of it, and must not be reused.
        if (_placer is null || _isAtWork || !areSame || !_placer.TryReset(node => LoadOn(state, node)))
            _placer = new TaskPlacer(SchedulerNodeBuilder.Build(() => _state));
        _isAtWork = true;
        return _placer;
    }

    /// <summary>
    /// Ends the cycle and releases the snapshot: the next cycle may be hours away, and nothing else may need the
    /// snapshot any more.
    /// </summary>
    public void EndCycle() => (_state, _isAtWork) = (Snapshot.Empty, false);

    private static (ResourceAmount Held, int Tasks) LoadOn(Snapshot state, NodeId node)
    {
        var (cpuNanos, memoryBytes, diskBytes, tasks) = state.Tables.TaskIndex.LoadOn(node);
        return (new ResourceAmount(cpuNanos, memoryBytes, diskBytes), tasks);
    }
}
