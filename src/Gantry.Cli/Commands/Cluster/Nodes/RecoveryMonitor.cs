using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Commands.Cluster.Operations;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.NodeOperations;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>Confirms the restore of a cluster, and waits until its stacks run on their data. The manager does the work.</summary>
internal sealed class RecoveryMonitor(CommandContext context)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Workers that have outlived the manager reconnect within this time.</summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Long enough to pull an image over a slow line, and for a database to replay its log.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns the nodes of the backup that no machine stands for yet.</summary>
    public async Task<IReadOnlyList<string>> FindLostNodesAsync(CancellationToken ct)
    {
        var startedAt = context.Time.GetTimestamp();
        var status = await ClusterStatusCommand.WaitAsync(
            context,
            current =>
                current.Restore is null or { SilentNodes: [] } or { IsConfirmed: true }
                || context.Time.GetElapsedTime(startedAt) > ReportTimeout,
            ct
        );
        return status.Restore is { IsConfirmed: false } restore
            ? [.. restore.SilentNodes.Where(node => node != status.Manager)]
            : [];
    }

    /// <exception cref="CliException">The user has declined, or the storage cannot be read.</exception>
    public async Task ConfirmAsync(CancellationToken ct)
    {
        var status = await ClusterStatusCommand.WaitAsync(
            context,
            current => current.Restore is not { IsReadingStorage: true } || FindStorageProblem(current) is not null,
            ct
        );
        if (FindStorageProblem(status) is { } problem)
            context.Printer.WriteWarning($"{problem.Message} {problem.Fix}");
        if (status.Restore is { IsConfirmed: false } restore)
        {
            var isInDoubt = restore is { SilentNodes: [_, ..] } or { RemovesContainers: true };
            if (isInDoubt)
                await AskAsync(restore, ct);
            await context.Api.SendAsync(BackupApi.ConfirmRestore.Bind(new ConfirmRestoreRequest(Force: isInDoubt)), ct);
        }

        await ClusterStatusCommand.WaitAsync(context, current => current.Restore is null, ct);
    }

    /// <exception cref="CliException">A stack lacks data, or does not start.</exception>
    public async Task WaitForStacksAsync(CancellationToken ct)
    {
        await RetryFailedAsync(ct);
        var (progress, changedAt) = ("", context.Time.GetTimestamp());
        HashSet<int> followed = [];
        while (true)
        {
            var report = await context.Api.CallAsync(StackApi.GetStatus, ct);
            var restores = await ListRestoresAsync(ct);
            foreach (
                var batch in restores
                    .Where(operation => operation.EndedAt is null)
                    .Select(operation => operation.Batch)
                    .Where(followed.Add)
            )
                await FollowAsync(restores.First(operation => operation.Batch == batch), report, ct);

            var current =
                $"{followed.Count} {string.Join(' ', report.Stacks.Select(stack => stack.Services.Sum(service => service.InService)))}";
            if (current != progress)
                (progress, changedAt) = (current, context.Time.GetTimestamp());
            var isWaiting =
                report.Stacks.Any(stack => IsComingUp(report, stack))
                || restores.Exists(operation => operation.EndedAt is null);
            if (!isWaiting || context.Time.GetElapsedTime(changedAt) > StallTimeout)
            {
                Finish(report);
                return;
            }

            await Task.Delay(PollInterval, context.Time, ct);
        }
    }

    private static Condition? FindStorageProblem(ClusterStatus status) =>
        status.Conditions.FirstOrDefault(condition =>
            condition is { Type: ConditionType.BackupFailed, Reason: ConditionReason.Unreachable }
        );

    private static Condition? FindWait(StatusReport report, StackStatus stack) =>
        report.Conditions.FirstOrDefault(condition =>
            condition.Type == ConditionType.DataNotRestored && condition.Stack == stack.Stack
        );

    private static bool IsDone(StatusReport report, StackStatus stack) =>
        FindWait(report, stack) is null
        && (
            stack.State is "stopped" or "down"
            || (
                stack.State == "running"
                && HasStarted(stack)
                && stack.Services.All(service => service.InService >= service.Wanted || service.State == "complete")
            )
        );

    // The services follow a moment after their stack.
    private static bool HasStarted(StackStatus stack) =>
        stack.Services is [] || stack.Services.Any(service => service.State != "stopped");

    private static bool IsComingUp(StatusReport report, StackStatus stack) =>
        !IsDone(report, stack)
        && FindWait(report, stack) is not { Reason: ConditionReason.Failed }
        && !report.Conditions.Any(condition =>
            condition.Type == ConditionType.SecretsLocked
            || (
                condition.Type == ConditionType.VolumeUnavailable
                && condition.Stack == stack.Stack
                && FindWait(report, stack) is null
            )
        );

    private async Task AskAsync(RestoreItem restore, CancellationToken ct)
    {
        ClusterStatusCommand.PrintDifferences(context.Printer, restore);
        context.Printer.Flush();
        var question =
            restore.SilentNodes.Count > 0
                ? $"Go on without {string.Join(", ", restore.SilentNodes)}, and restore the data on the other nodes?"
                : "Remove the containers that are not in the backup?";
        if (!context.Get(context.Common.Yes) && !await ConfirmationPrompt.ConfirmAsync(context.Printer, question, ct))
            throw new CliException(
                ExitCode.Error,
                "The restore waits.",
                "Start those nodes, or name a new machine for each. Then run the same command again."
            );
    }

    private async Task<List<NodeOperationItem>> ListRestoresAsync(CancellationToken ct) =>
        [
            .. (await context.Api.CallAsync(OperationApi.List, ct)).Items.Where(operation =>
                operation.Type == NodeOperationType.RestoreVolumes
            ),
        ];

    // Only those that a stack still waits for: any other would replace data that is in use.
    private async Task RetryFailedAsync(CancellationToken ct)
    {
        var waits = (await context.Api.CallAsync(StackApi.GetStatus, ct))
            .Conditions.Where(condition => condition.Type == ConditionType.DataNotRestored)
            .ToList();
        foreach (var operation in await ListRestoresAsync(ct))
        {
            if (
                waits.Exists(wait =>
                    $"{wait.Fix};".Contains($"operation retry {operation.Id};", StringComparison.Ordinal)
                )
            )
                await context.Api.SendAsync(OperationApi.Retry.Bind($"{operation.Id}"), ct);
        }
    }

    private async Task FollowAsync(NodeOperationItem restore, StatusReport report, CancellationToken ct)
    {
        // Later, the newest backup is one of the restored data.
        var savedAt = report.Stacks.FirstOrDefault(stack => stack.Stack == restore.Stack)?.BackedUpAt;
        context.Printer.WriteLine(
            $"Restoring the data of {restore.Stack}{(savedAt is null ? "" : $", whose last backup is from {savedAt:u}")}."
        );
        await new OperationMonitor(context, restore.Batch) { PrintsOnlyOutput = true }.WatchAsync(ct);
    }

    private void Finish(StatusReport report)
    {
        foreach (var stack in report.Stacks)
        {
            context.Printer.WriteLine($"{stack.Stack}: {stack.State}");
            if (stack.NotSaved is { } names)
                context.Printer.WriteWarning($"No schedule has saved {string.Join(", ", names)} of {stack.Stack}.");
        }

        var failed = report.Stacks.Where(stack => !IsDone(report, stack)).Select(stack => stack.Stack).ToList();
        if (failed.Count > 0)
            throw new CliException(
                ExitCode.DeploymentFailed,
                $"The cluster is restored, but these stacks do not run: {string.Join(", ", failed)}.",
                MachineInstaller.RetryHint
            )
            {
                Details =
                [
                    .. report
                        .Conditions.Where(condition => condition.Stack is null || failed.Contains(condition.Stack))
                        .Select(condition =>
                            $"{ConditionsCommand.FormatSubject(condition)}: {condition.Message} {condition.Fix}"
                        ),
                ],
            };
    }
}
