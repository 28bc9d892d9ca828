using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>
/// The state that the cluster converges to after a change, if every worker completes its assignments. Pure.
/// </summary>
internal static class ClusterConvergenceSimulator
{
    /// <summary>Stops plans that never settle.</summary>
    private const int MaxRounds = 20_000;

    /// <summary>
    /// Above this number, an update is simulated in this many groups of slots at most: each round costs as much as the
    /// service has slots, and with one round per slot the cost would grow with the square.
    /// </summary>
    private const int MaxGroups = 25;

    /// <summary>Limits groups × slots: an update of more than 1,000 slots has fewer groups, but at least two.</summary>
    private const int MaxSlotVisits = 25_000;

    /// <summary>Enough for a round that writes a new task for each slot, and whatever belongs to it.</summary>
    private const int OperationsPerSlot = 4;

    /// <param name="failing">Services whose tasks do not go into service.</param>
    public static Snapshot Simulate(
        Transaction changed,
        CommitSizeLimits limits,
        DateTimeOffset now,
        IdGenerator ids,
        IReadOnlySet<ServiceId>? failing = null
    )
    {
        var state = changed.State;
        var scope = ReconcileScope.FromChanges(GetChanges(changed));
        var stacks = scope.GetStacks(state).ToList();
        var isFirst = true;
        for (var round = 0; round < MaxRounds; round++)
        {
            var deciding = Begin(state, stacks, limits);
            new IsolatedRound(deciding, scope, attempted =>
                ReconcileRound.Advance(deciding, attempted, now, ids, slotsAtATime: GetGroupSize)
            ).Run(now);
            var decided = deciding.State;
            var doing = Begin(decided, stacks, limits);

            // Changes that were already in progress continue too; after the first round, only tasks changed by the last
            // one can progress.
            var tasks = isFirst
                ? ListOpenTasks(decided, stacks)
                : deciding.Writes.Select(write => write.Value).OfType<ServiceTask>();
            WorkerSimulator.Apply(doing, tasks.Where(task => !IsFailing(task)), now);
            isFirst = false;

            if (deciding.Writes.Count == 0 && doing.Writes.Count == 0)
                break;
            var next = ReconcileScope.FromChanges(GetChanges(deciding).Concat(GetChanges(doing)));
            scope = deciding.IsFull ? next.With(scope) : next;
            state = doing.State;
        }

        return state;

        bool IsFailing(ServiceTask task) =>
            task.Desired == DesiredTaskState.Running && failing?.Contains(task.ServiceId) == true;
    }

    /// <summary>Returns the tasks of the changed stacks, and those of any other service that is still changing.</summary>
    private static IEnumerable<ServiceTask> ListOpenTasks(Snapshot state, List<string> stacks) =>
        stacks
            .SelectMany(state.GetServices)
            .Select(service => service.Id)
            .Union(state.UnsettledServices)
            .Order()
            .SelectMany(state.GetTasks);

    private static int GetGroupSize(int slots) =>
        slots < MaxGroups ? 1 : slots / Math.Clamp(MaxSlotVisits / slots, 2, MaxGroups);

    // The real cluster needs several rounds for more tasks than a commit takes, and each round looks at all of them.
    private static Transaction Begin(Snapshot state, List<string> stacks, CommitSizeLimits limits)
    {
        var slots = stacks.SelectMany(state.GetServices).Select(s => s.WantedReplicas).DefaultIfEmpty().Max();
        return new Transaction(
            state,
            new CommitSizeLimits(Math.Max(limits.Operations, OperationsPerSlot * slots), Bytes: null),
            static () => { }
        );
    }

    private static IEnumerable<ObjectChange> GetChanges(Transaction tx) =>
        ChangeSet.FromTransaction(tx.State.Revision, tx).Changes;
}
