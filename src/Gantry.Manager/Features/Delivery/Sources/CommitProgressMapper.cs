using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Deployments;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Tells how far a commit has come that is built before it is deployed. Pure.</summary>
internal static class CommitProgressMapper
{
    /// <param name="source">Null if it was removed.</param>
    /// <param name="commit">Its full hash.</param>
    public static ChangeProgress ToProgress(Snapshot state, SourceItem? source, string commit, Caller reader)
    {
        if (source?.Commit?.Id != commit)
            return new(ChangeProgressState.Failed, "The commit was not deployed.")
            {
                Problems =
                [
                    source is null ? "The stack follows no repository." : "Another commit has taken its place.",
                ],
            };

        var subject = $"Commit {GitCommit.Shorten(commit)} of {source.Stack}";
        var progress = new ChangeProgress(
            ChangeProgressState.Running,
            $"{subject} {(source.IsBuilding ? "is being built" : "waits")}."
        )
        {
            Problems = source.Problem is null ? [] : [source.Problem],
            Page = $"stacks/{source.Stack}?tab=settings",
        };
        if (source.IsBuilding || source.State == "waiting")
            return progress;
        if (!source.IsAccepted)
            return progress with
            {
                State = ChangeProgressState.Failed,
                Summary = $"{subject} was not deployed.",
                NextStep = FindRemedy(source),
            };
        return source.DeploymentId is { } id && state.Find(id) is { } deployment
            ? DeploymentProgressMapper.ToProgress(state, deployment, reader)
            : new(ChangeProgressState.Succeeded, $"{subject} is built, and changes no service.");
    }

    private static NextStep FindRemedy(SourceItem source) =>
        source.BuildJob is { } job ? NextSteps.ShowLogs(job) : NextSteps.SyncSource(source.Stack);
}
