using Gantry.Manager.Planning;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Manager.Control;

/// <summary>Commits a change that a user requested and reports its effects; a dry run only reports them.</summary>
internal sealed class ControlOperationExecutor(StateStore store, IdGenerator ids, TimeProvider time)
{
    public ClusterRevision Revision => store.Current.Revision;

    public Snapshot State => store.Current;

    /// <param name="apply">Pure: may run several times, on the real transaction and on copies.</param>
    public async ValueTask<StackChangeReport> RunAsync(
        Func<ChangeContext, StackChangeOutcome> apply, Actor actor, bool dryRun, CancellationToken ct)
    {
        if (dryRun)
        {
            StackChangeOutcome? planned = null;
            var state = store.Current;
            var plan = PlanOf(tx => planned = apply(tx), actor, time.GetUtcNow(), state);
            return new StackChangeReport(planned!, IsDryRun: true, state.Revision) { Plan = _ => plan };
        }

        var (outcome, @base, now) = await store.UpdateAsync(
            tx =>
            {
                // Read here, so that deployments have their times in the order of their commits.
                var context = new ChangeContext(tx, actor, time.GetUtcNow(), ids);
                return (apply(context), tx.Base, context.Now);
            },
            ct);
        return new StackChangeReport(outcome, IsDryRun: false, store.Current.Revision)
        {
            Plan = isMinimal => isMinimal && StackOf(outcome) is { } stack ? StackStateDiffBuilder.Nothing(stack, @base) : PlanOf(apply, actor, now, @base),
        };
    }

    // The plan starts from exactly the state that the change was committed on, so it shows this change and no other.
    private StackChangePlan? PlanOf(Func<ChangeContext, StackChangeOutcome> apply, Actor actor, DateTimeOffset now, Snapshot @base) =>
        StackChangePlanner.Of(@base, store.Limits, tx => StackOf(apply(new ChangeContext(tx, actor, now, ids))), now, ids);

    private static string? StackOf(StackChangeOutcome outcome) => outcome switch
    {
        StackChangeOutcome.DeploymentStarted made => made.Stack,
        StackChangeOutcome.Unchanged unchanged => unchanged.Stack,
        _ => null,
    };
}

/// <summary>What a change works with. It contains all external input, so that a dry run and the real change have the same result.</summary>
/// <param name="Actor">Who asked for it, as shown in events and deployments.</param>
internal sealed record ChangeContext(Transaction Tx, Actor Actor, DateTimeOffset Now, IdGenerator Ids)
{
    /// <summary>Records a requested change as a deployment; the reconcile loop then tracks its progress.</summary>
    /// <param name="service">Null: the whole stack.</param>
    public Deployment Begin(DeploymentTrigger kind, string stack, string? service, int from, int to, int? replicas = null)
    {
        var deployment = new Deployment(Ids.NextDeployment(), stack, service, kind, from, to, DeploymentState.Running, Actor.Name, Now) { Replicas = replicas };
        Tx.Put(deployment);
        return deployment;
    }

    /// <summary>Records a change of a single service: the stack's revision is unchanged.</summary>
    public Deployment Begin(DeploymentTrigger kind, Service service, int? replicas = null)
    {
        var revision = Tx.State.FindStack(service.Stack)?.Revision ?? 0;
        return Begin(kind, service.Stack, service.Name, revision, revision, replicas);
    }

    /// <summary>Reports that there is nothing to change; an earlier change may still be in progress.</summary>
    /// <param name="service">Null: the whole stack.</param>
    public StackChangeOutcome.Unchanged Unchanged(string stack, string? service, string reason)
    {
        var newest = Newest(stack, service);
        return new StackChangeOutcome.Unchanged(stack, reason) { UnderWay = newest is { State: DeploymentState.Running } ? newest.Id : null };
    }

    /// <summary>The last deployment of the whole stack, or of this service alone if that is newer.</summary>
    public Deployment? Newest(string stack, string? service) =>
        Tx.State.DeploymentsOf(stack).LastOrDefault(d => d.Service is null || d.Service == service);

    public void RecordEvent(string type, string message, string? stack = null, string? service = null) =>
        Tx.AddEvent(new ClusterEvent(Now, type, message) { Stack = stack, Service = service, Actor = Actor.Name, Address = Actor.Address });
}

/// <summary>A change with everything that its response needs.</summary>
/// <param name="Revision">The revision that contains the change; for a dry run, the one that the plan was made from.</param>
internal sealed record StackChangeReport(StackChangeOutcome Outcome, bool IsDryRun, ClusterRevision Revision)
{
    /// <summary>
    /// Makes the plan, which takes seconds for ten thousand tasks; given true, one that only names the stack. Returns null for a
    /// refusal.
    /// </summary>
    public Func<bool, StackChangePlan?> Plan { get; init; } = static _ => null;

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The deployment to follow; null when none is in progress.</summary>
    public DeploymentId? DeploymentId => IsDryRun ? null : Outcome switch
    {
        StackChangeOutcome.DeploymentStarted made => made.DeploymentId,
        StackChangeOutcome.Unchanged unchanged => unchanged.UnderWay,
        _ => null,
    };
}

/// <summary>Runs changes of single objects, optionally as dry runs.</summary>
internal static class DryRunExtensions
{
    extension(StateStore store)
    {
        /// <summary>
        /// Like <see cref="StateStore.UpdateAsync{T}"/>; a dry run applies the change to the current state without
        /// committing it.
        /// </summary>
        public ValueTask<T> UpdateAsync<T>(Func<Transaction, T> change, bool dryRun, CancellationToken ct) => dryRun
            ? ValueTask.FromResult(change(new Transaction(store.Current, store.Limits, static () => { })))
            : store.UpdateAsync(change, ct);
    }
}
