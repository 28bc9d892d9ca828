using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.Backups;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>
/// Data is of no use without the passwords, variables, files and images of its stack. Those are in the backup of the cluster, so a
/// backup of volumes is complete only with one that is newer than the stack's last change.
/// </summary>
internal static class StateBackupRequirement
{
    /// <summary>Has the cluster backed up if necessary, and waits for that.</summary>
    /// <returns>What a recovery of the stack would lack; null if nothing.</returns>
    public static async Task<string?> EnsureAsync(NodeOperationAttempt attempt, string stack, CancellationToken ct)
    {
        var lack = $"No backup has the current secrets, files and images of stack {stack}";
        if (!IsSaved(attempt.State, stack))
        {
            if (attempt.State.GetBackupSettings().Schedule == BackupSettings.Off)
                return $"{lack}. To make one: gantry backup run";
            await BackUpClusterAsync(attempt, ct);
            if (attempt.State.GetBackupStatus(BackupPlanId.Cluster).Problem is { } problem)
                return $"{lack}, because the backup of the cluster failed. {problem}";
        }

        var warning = attempt.State.GetBackupStatus(BackupPlanId.Cluster).Warning;
        return warning?.Contains($" {stack}_", StringComparison.Ordinal) is true ? warning : null;
    }

    private static bool IsSaved(Snapshot state, string stack)
    {
        DateTimeOffset?[] changes =
        [
            state.FindStack(stack)?.UpdatedAt,
            .. state.GetServices(stack).Where(service => service.OneOffOf is null).Select(service => service.UpdatedAt),
            .. state.GetDeployments(stack).Select(deployment => deployment.FinishedAt),
        ];
        var (status, s3) = (state.GetBackupStatus(BackupPlanId.Cluster), state.GetBackupSettings().S3);
        return status.LastSuccessAt >= changes.Max()
            && (s3 is null || status.Locations.Any(location => location.StartsWith(s3.Url, StringComparison.Ordinal)));
    }

    private static async Task BackUpClusterAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var request = 0;
        await attempt.UpdateAsync(
            change =>
            {
                // The backups of all stacks run at the same time, and share one request.
                var status = change.Tx.State.GetBackupStatus(BackupPlanId.Cluster);
                if (status.Requests == status.StartedRequests)
                    change.Tx.RequestRun(BackupPlanId.Cluster);
                request = change.Tx.State.GetBackupStatus(BackupPlanId.Cluster).Requests;
            },
            ct
        );
        await attempt.WaitUntilAsync(
            state =>
                state.GetBackupStatus(BackupPlanId.Cluster) is { IsRunning: false } status
                && status.StartedRequests >= request,
            ct
        );
    }
}
