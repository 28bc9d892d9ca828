using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Planning;

/// <summary>
/// Determines the effects of a change by applying it to a copy that is never committed, with the same functions that
/// carry it out and simulated workers that do at once what they are told.
/// </summary>
internal static class StackChangePlanner
{
    /// <param name="limits">Those of the store: rounds end where the real ones would, but for services that need many of them.</param>
    /// <param name="change">Makes the change and returns the name of the stack to show; null when it refuses.</param>
    public static StackChangePlan? Of(
        Snapshot before, CommitSizeLimits limits, Func<Transaction, string?> change, DateTimeOffset now, IdGenerator ids)
    {
        var tx = new Transaction(before, limits, static () => { });
        if (change(tx) is not { } stack)
            return null;
        var removesVolumes = tx.State.FindStack(stack) is { IsRemoved: true, RemovesVolumes: true };
        return StackStateDiffBuilder.Of(stack, before, ClusterConvergenceSimulator.After(tx, limits, now, ids), removesVolumes);
    }
}

/// <summary>The state that the cluster converges to after a change, if every worker does what it is told. Pure.</summary>
internal static class ClusterConvergenceSimulator
{
    /// <summary>Stops plans that never settle.</summary>
    private const int MostRounds = 20_000;

    /// <summary>
    /// Above this number, an update is simulated in this many groups of slots at most: each round costs as much as the
    /// service has slots, and with one round per slot the cost would grow with the square.
    /// </summary>
    private const int MostGroups = 25;

    /// <summary>Limits groups × slots: an update of more than 1,000 slots has fewer groups, but at least two.</summary>
    private const int MaxSlotVisits = 25_000;

    /// <summary>Enough for a round that writes a new task for each slot, and whatever belongs to it.</summary>
    private const int OperationsPerSlot = 4;

    public static Snapshot After(Transaction changed, CommitSizeLimits limits, DateTimeOffset now, IdGenerator ids)
    {
        var state = changed.State;
        var look = ReconcileScope.At(ChangesOf(changed));
        var isFirst = true;
        for (var round = 0; round < MostRounds; round++)
        {
            var deciding = Begin(state, limits);
            ReconcileRound.Advance(deciding, look, now, ids, slotsAtATime: GetGroupSize);
            var decided = deciding.State;
            var doing = Begin(decided, limits);

            // Changes that were already in progress continue too; after the first round, only tasks changed by the last
            // one can progress.
            var tasks = isFirst ? decided.Tasks : deciding.Writes.Select(write => write.Value).OfType<ServiceTask>();
            WorkerSimulator.Apply(doing, tasks, now);
            isFirst = false;

            if (deciding.Writes.Count == 0 && doing.Writes.Count == 0)
                break;
            var next = ReconcileScope.At(ChangesOf(deciding).Concat(ChangesOf(doing)));
            look = deciding.IsFull ? next.With(look) : next;
            state = doing.State;
        }

        return state;
    }

    private static int GetGroupSize(int slots) => slots < MostGroups ? 1 : slots / Math.Clamp(MaxSlotVisits / slots, 2, MostGroups);

    // The real cluster needs several rounds for more tasks than a commit takes, and each round looks at all of them.
    private static Transaction Begin(Snapshot state, CommitSizeLimits limits)
    {
        var slots = state.Services.Select(s => s.WantedReplicas).DefaultIfEmpty().Max();
        return new Transaction(state, new CommitSizeLimits(Math.Max(limits.Operations, OperationsPerSlot * slots), Bytes: null), static () => { });
    }

    private static IEnumerable<ObjectChange> ChangesOf(Transaction tx) => ChangeSet.Of(tx.State.Revision, tx).Changes;
}

/// <summary>Simulates workers for a plan: every assignment succeeds at once. Nodes that do not respond do nothing. Pure.</summary>
internal static class WorkerSimulator
{
    // Long enough in service to satisfy every rule that waits to see whether a task keeps running.
    private static readonly TimeSpan ServedFor = TimeSpan.FromHours(1);

    public static void Apply(Transaction tx, IEnumerable<ServiceTask> tasks, DateTimeOffset now)
    {
        foreach (var task in tasks)
        {
            var answers = task.NodeId is { } node && tx.State.Find(node) is { State: NodeState.Ready };
            if (answers && task.State >= TaskState.Assigned && !task.Observed.IsContainerGone)
                tx.Put(Obeyed(tx.State, task, now));
        }

        foreach (var volume in tx.State.Volumes.Where(v => v.IsRemoved && v.Nodes.Count > 0).ToList().TakeWhile(_ => !tx.IsFull))
            tx.Put(volume with { Nodes = [] });
    }

    private static ServiceTask Obeyed(Snapshot state, ServiceTask task, DateTimeOffset now) => task switch
    {
        { HasEnded: true, Desired: DesiredTaskState.Remove } => task with { Observed = task.Observed with { IsContainerGone = true } },
        { HasEnded: true } => task,
        { Desired: DesiredTaskState.Ready, State: < TaskState.Ready } => task with { Observed = new ObservedTaskStatus(TaskState.Ready, now) },
        { Desired: DesiredTaskState.Running } => Run(state, task, now),
        { Desired: DesiredTaskState.Shutdown or DesiredTaskState.Remove } => Ended(task, TaskState.Shutdown, now) with
        {
            Observed = new ObservedTaskStatus(TaskState.Shutdown, now) { IsContainerGone = task.Desired == DesiredTaskState.Remove },
        },
        _ => task,
    };

    private static ServiceTask Run(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (task.Run is not null || IsWaitedForToComplete(state, task))
            return Ended(task, TaskState.Complete, now);

        var health = HasCheck(state.FindRevision(task.ServiceId, task.Revision)?.Container) ? TaskHealth.Healthy : TaskHealth.None;
        return task.IsInService ? task : task with
        {
            Observed = task.Observed with { State = TaskState.Running, Health = health },
            InServiceSince = task.InServiceSince ?? now - ServedFor,
        };
    }

    private static ServiceTask Ended(ServiceTask task, TaskState end, DateTimeOffset now) =>
        task with { Observed = task.Observed with { State = end, ExitCode = 0 }, EndedAt = now };

    // Jobs that other services wait for must complete, or the plan would stop where the real deploy does not.
    private static bool IsWaitedForToComplete(Snapshot state, ServiceTask task) =>
        state.Find(task.ServiceId)?.Spec.Restart.Condition is RestartCondition.None or RestartCondition.OnFailure &&
        state.ServicesOf(task.Stack).Any(s => s.Spec.DependsOn.Any(d =>
            d.Service == task.Service && d.Condition == DependencyCondition.CompletedSuccessfully));

    private static bool HasCheck(ContainerSpec? container) =>
        container is { Probes.Count: > 0 } || container?.HealthCheck is { Test: not ["NONE"] };
}
