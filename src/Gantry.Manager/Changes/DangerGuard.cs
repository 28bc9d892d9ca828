using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Dangers;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>Refuses a change with a danger that its caller has not accepted. Pure.</summary>
/// <param name="contents">What the nodes have in the suspected volumes; null if they have not been asked.</param>
internal sealed class DangerGuard(RequestContext call, IReadOnlyList<VolumeDiskUsage>? contents)
{
    /// <param name="outcome">The result of the change that is in the transaction. A refusal empties the transaction.</param>
    public StackChangeOutcome Check(ChangeContext context, StackChangeOutcome outcome) =>
        outcome switch
        {
            StackChangeOutcome.DeploymentStarted started => Check(
                context,
                outcome,
                started.Stack,
                [
                    .. started.Suspects,
                    .. DangerFinder.Find(context.Tx.Base, context.Tx.State, started.Stack, call.IsUnattended),
                ]
            ),
            StackChangeOutcome.CommandStarted command => Check(
                context,
                outcome,
                command.Run.Stack,
                [.. command.Suspects]
            ),
            _ => outcome,
        };

    private StackChangeOutcome Check(
        ChangeContext context,
        StackChangeOutcome outcome,
        string stack,
        List<SuspectedDanger> suspects
    )
    {
        var tx = context.Tx;
        if (contents is null && suspects.Exists(suspect => suspect.NeedsInspection))
        {
            tx.Reset();
            return new StackChangeOutcome.NeedsInspection(suspects);
        }

        // Data that a service would start without is abandoned too. One name is enough for both.
        var isStrict = outcome is StackChangeOutcome.DeploymentStarted { IsStrict: true };
        var leaving = suspects.FindAll(suspect => suspect.Change?.LeavesFiles(contents ?? []) is true);
        var dangers = suspects
            .Where(suspect => suspect.IsConfirmed(tx.Base, contents ?? []) || (isStrict && leaving.Contains(suspect)))
            .DistinctBy(suspect => (suspect.Subject, suspect.Kind == Danger.SecondWriter))
            .Select(suspect => suspect.ToDanger(tx.Base))
            .ToList();
        var open = dangers.FindAll(danger => !IsAccepted(danger));
        if (open.Count > 0 && !call.IsDryRun)
        {
            tx.Reset();
            return new StackChangeOutcome.Dangerous { Dangers = open };
        }

        StoreAccepted(tx, stack);
        foreach (var danger in dangers.Except(open))
            context.RecordEvent(
                EventType.StackDangerAccepted,
                $"{context.Actor} accepted {danger.Name}. {danger.Message}",
                stack
            );

        var warnings = leaving
            .Where(suspect => !HasOwnWarning(suspect))
            .ExceptBy(dangers.Select(danger => danger.Subject), suspect => suspect.Subject);
        return outcome.WithWarnings([
            new(WarningGroup.Dangers, [.. dangers.Select(Describe), .. warnings.Select(suspect => suspect.Message)]),
        ]) with
        {
            Dangers = open,
        };
    }

    // A deploy warns of each volume and each node that a deployed service leaves.
    private static bool HasOwnWarning(SuspectedDanger suspect) =>
        !suspect.Change!.FollowsRemoval
        && (!StorageChange.IsFolder(suspect.Subject) || suspect.Change.To == suspect.Subject);

    // The release meets some dangers only later.
    private void StoreAccepted(Transaction tx, string name)
    {
        List<string> accepted = [.. call.AcceptedDangers, .. call.AcceptedKinds];
        if (
            accepted.Count > 0
            && tx.State.FindStackRevision(name, tx.State.FindStack(name)?.Revision ?? 0) is { } revision
        )
            tx.Put(revision with { AcceptedDangers = [.. accepted.Union(revision.AcceptedDangers ?? [])] });
    }

    private bool IsAccepted(Danger danger) =>
        call.AcceptedDangers.Contains(danger.Name) || call.AcceptedKinds.Contains(danger.Kind);

    private string Describe(Danger danger) =>
        IsAccepted(danger) ? $"Accepted: {danger.Message}" : $"This change would be refused: {danger.Describe()}";
}

/// <summary>Asks the nodes what they have in the volumes that these dangers depend on.</summary>
internal delegate Task<IReadOnlyList<VolumeDiskUsage>> VolumeContentReader(
    IReadOnlyList<SuspectedDanger> suspects,
    CancellationToken ct
);
