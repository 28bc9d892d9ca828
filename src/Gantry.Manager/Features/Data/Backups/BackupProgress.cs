using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Tells how far a requested backup or drill has come. Pure.</summary>
internal static class BackupProgress
{
    /// <summary>Returns the request that follows the last run that was requested of a plan.</summary>
    public static ApiRequest<ChangeProgress> CreateRequest(Snapshot state, BackupPlanId plan) =>
        BackupApi.GetProgress.WithQuery("plan", $"{plan}").WithQuery("request", state.GetBackupStatus(plan).Requests);

    /// <param name="request">The value of <see cref="BackupStatus.Requests"/> after that request.</param>
    public static ChangeProgress Read(Snapshot state, string name, int request)
    {
        if (state.FindByName<BackupStatus>(name) is not { } status || status.Requests < request)
            return new ChangeProgress(
                ChangeProgressState.Failed,
                $"Nothing is backed up under the name '{name}' any more."
            );

        var plan = status.GetPlanId();
        var subject =
            $"The {(plan == plan.ToBackup() ? "backup" : "test restore")} of {(plan.Target == BackupStatus.Cluster ? "the cluster" : plan.Target)}";
        var stack = state.Services.FirstOrDefault(service => service.FullName == plan.Target)?.Stack;
        var progress =
            status.StartedRequests < request
                ? new ChangeProgress(ChangeProgressState.Running, $"{subject} is queued.")
                : Describe(state, status, subject);
        return progress with { Page = stack is null ? "backups" : $"stacks/{stack}?tab=data" };
    }

    private static ChangeProgress Describe(Snapshot state, BackupStatus status, string subject)
    {
        if (status.IsRunning)
        {
            var operation = state.GetLatestBatch(status.GetPlanId().ToSubject()).LastOrDefault();
            return new ChangeProgress(
                ChangeProgressState.Running,
                $"{subject} is running{OperationProgress.FormatCopied(operation?.Progress)}."
            );
        }

        return status.Problem is { } problem
            ? new ChangeProgress(ChangeProgressState.Failed, $"{subject} failed.") { Problems = [problem] }
            : new ChangeProgress(ChangeProgressState.Succeeded, $"{subject} has succeeded.")
            {
                Problems = status.Warning is { } warning ? [warning] : [],
            };
    }
}
