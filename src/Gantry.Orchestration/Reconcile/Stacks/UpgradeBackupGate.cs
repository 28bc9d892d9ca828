using Gantry.Model.Deployments;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Releases;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Stacks;

/// <summary>
/// Keeps a revision from being applied until the databases that it upgrades are backed up. No service has changed by then, so
/// no deadline of the release runs. Idempotent. See decision 0087.
/// </summary>
internal static class UpgradeBackupGate
{
    /// <summary>Begins the wait, or fails the release if a backup has failed.</summary>
    /// <returns>Whether the revision must not be applied now.</returns>
    public static bool Holds(ReconcileContext context, Stack stack, StackRevision revision)
    {
        if (context.IsPlan || stack.Release?.Revision == revision.Number)
            return false;
        if (stack.UpgradeBackup is not { } awaited || awaited.Revision != revision.Number)
            return TryBegin(context, stack, revision);
        if (awaited.Problem is { } problem)
            Fail(context, stack, revision, problem);
        return awaited is { EndedAt: null } or { Problem: not null };
    }

    /// <summary>Returns the upgrades for whose backups a revision waits.</summary>
    public static IEnumerable<DatabaseUpgrade> FindUpgrades(Snapshot state, StackRevision revision)
    {
        if (revision.RollbackTo is not null)
            yield break;
        foreach (var spec in revision.Services)
        {
            if (DatabaseUpgrade.Find(state, revision.Stack, spec) is not { NeedsBackup: true } upgrade)
                continue;
            var isAccepted = revision.AcceptedDangers?.Contains(upgrade.GetDangerName()) is true;
            if (!isAccepted && !revision.LeavesAlone(upgrade.Service))
                yield return upgrade;
        }
    }

    private static bool TryBegin(ReconcileContext context, Stack stack, StackRevision revision)
    {
        List<string> services = [.. FindUpgrades(context.Tx.State, revision).Select(upgrade => upgrade.Service.Name)];
        if (services.Count == 0)
            return false;
        context.Tx.Put(stack with { UpgradeBackup = new UpgradeBackup(revision.Number, services) });
        return true;
    }

    // The stack is left as after a rollback, so that deploying the same files is another attempt.
    private static void Fail(ReconcileContext context, Stack stack, StackRevision revision, string problem)
    {
        var state = context.Tx.State;
        var services = stack.UpgradeBackup!.Services;
        var options = FindUpgrades(state, revision).Select(upgrade => $" --accept {upgrade.GetDangerName()}").ToList();
        var reason =
            $"The backup of {string.Join(", ", services.Select(name => $"{stack.Name}_{name}"))} has failed, so nothing was changed. {problem} "
            + (
                options.Count == 0
                    ? "Deploy again to go on without it."
                    : $"To go on without it, deploy with{string.Concat(options)}"
            );

        var planned = ReleasePlanner.Begin(state, stack, revision, context.Now);
        var release = planned.Release! with
        {
            Failure = new ReleaseFailure(services[0], reason),
            Services = planned.Release.Services.ToDictionary(
                change => change.Key,
                change => change.Value with { IsUndone = true }
            ),
        };
        context.Tx.Put(planned with { Release = release, AppliedRevision = revision.Number, UpgradeBackup = null });
        UnappliedValueRecorder.RecordVariables(context.Tx, stack.Name, release);
        var waiting = state
            .GetDeployments(stack.Name)
            .Where(deployment =>
                deployment.State == DeploymentState.Running && deployment.FromRevision < revision.Number
            )
            .Where(deployment => deployment.ToRevision == revision.Number);
        foreach (var deployment in waiting)
            DeploymentProgressRecorder.RecordEnd(
                context.Tx,
                deployment with
                {
                    Services = [],
                },
                DeploymentState.Failed,
                reason,
                context.Now
            );
    }
}
