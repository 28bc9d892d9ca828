using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Orchestration.Planning;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>Commits a change that a user requested and reports its effects; a dry run only reports them.</summary>
internal sealed class ControlOperationExecutor(
    StateStore store,
    IdGenerator ids,
    TimeProvider time,
    VolumeContentReader readContents
)
{
    public ClusterRevision Revision => store.Current.Revision;

    public Snapshot State => store.Current;

    /// <summary>Reports a change that is refused before its transaction, and so has no plan.</summary>
    public StackChangeReport Refuse(StackChangeOutcome refusal, RequestContext call) =>
        new(refusal, call.IsDryRun, Revision);

    /// <param name="apply">
    /// Applies the change. It must be pure, because it may run several times, on the real transaction and on copies.
    /// </param>
    public async ValueTask<StackChangeReport> RunAsync(
        Func<ChangeContext, StackChangeOutcome> apply,
        RequestContext call,
        CancellationToken ct
    )
    {
        var report = await CommitAsync(Guard(new DangerGuard(call, contents: null)), call, ct);
        return report.Outcome is StackChangeOutcome.NeedsInspection(var suspects)
            ? await CommitAsync(Guard(new DangerGuard(call, await readContents(suspects, ct))), call, ct)
            : report;

        Func<ChangeContext, StackChangeOutcome> Guard(DangerGuard guard) =>
            context => guard.Check(context, RestoreGuard.Check(context, apply(context)));
    }

    private async ValueTask<StackChangeReport> CommitAsync(
        Func<ChangeContext, StackChangeOutcome> apply,
        RequestContext call,
        CancellationToken ct
    )
    {
        if (call.IsDryRun)
        {
            StackChangeOutcome? planned = null;
            var state = store.Current;
            var after = state;
            var plan = BuildPlan(
                context =>
                {
                    planned = apply(context);
                    after = context.Tx.State;
                    return planned;
                },
                call.Actor,
                time.GetUtcNow(),
                state
            );
            if (plan?.Problem is { } problem)
                (planned, plan) = (new StackChangeOutcome.Rejected($"This change would fail. {problem}"), null);
            return new StackChangeReport(planned!, IsDryRun: true, state.Revision)
            {
                Plan = _ => plan,
                Tried = new(state, after),
            };
        }

        var report = await RequestCommitHook.UpdateAsync(
            store,
            tx =>
            {
                // Read here, so that deployments have their times in the order of their commits.
                var context = new ChangeContext(tx, call.Actor, time.GetUtcNow(), ids);
                var (outcome, @base, now) = (apply(context), tx.Base, context.Now);
                return new StackChangeReport(outcome, IsDryRun: false, @base.Revision.Next)
                {
                    Plan = isMinimal =>
                        isMinimal && GetStackName(outcome) is { } stack
                            ? StackStateDiffBuilder.CreateEmpty(stack, @base)
                            : BuildPlan(apply, call.Actor, now, @base),
                };
            },
            ct
        );
        return report with { Revision = store.Current.Revision };
    }

    // The plan starts from exactly the state that the change was committed on, so it shows this change and no other.
    private StackChangePlan? BuildPlan(
        Func<ChangeContext, StackChangeOutcome> apply,
        Actor actor,
        DateTimeOffset now,
        Snapshot @base
    ) =>
        StackChangePlanner.Plan(
            @base,
            store.Limits,
            tx => GetStackName(apply(new ChangeContext(tx, actor, now, ids))),
            now,
            ids
        );

    private static string? GetStackName(StackChangeOutcome outcome) =>
        outcome switch
        {
            StackChangeOutcome.DeploymentStarted created => created.Stack,
            StackChangeOutcome.CommandStarted command => command.Run.Stack,
            StackChangeOutcome.Unchanged unchanged => unchanged.Stack,
            _ => null,
        };
}
