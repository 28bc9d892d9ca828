using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Sources.Builds;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Derives the state of a source, as <see cref="SourceItem"/> describes it. Pure.</summary>
internal static class SourceStateReader
{
    public static (string State, string? Problem) Read(Snapshot state, GitSource source)
    {
        var found = ReadCommit(state, source);
        if (source.IsPaused)
            return ("paused", source.PauseReason?.Message ?? found.Problem);
        return IsPaused(state, source) ? ("paused", "The source of its parent is paused.") : found;
    }

    /// <summary>Whether new commits are not deployed. Previews pause with their parent.</summary>
    public static bool IsPaused(Snapshot state, GitSource source) =>
        source.IsPaused
        || (
            state.FindStack(source.Stack)?.Preview is { } preview
            && state.FindByName<GitSource>(preview.Parent) is not { IsPaused: false }
        );

    /// <summary>Returns the state of the last commit that was accepted.</summary>
    public static (string State, string? Problem) ReadDeployed(Snapshot state, GitSource source) =>
        state.FindStack(source.Stack) is { IsStopped: false } stack
            ? ReadRelease(state, source, stack)
            : ("held", null);

    /// <summary>Whether a user has changed, removed or rolled back a service of the newest revision.</summary>
    public static bool IsChangedByHand(Snapshot state, Stack stack) =>
        FindLastRelease(state, stack.Name) is { Kind: DeploymentTrigger.Rollback }
        || FailedReleaseQueries.HasChangedServices(state, stack);

    /// <summary>Whether the services have the files and the images of the last commit that was accepted.</summary>
    public static bool HasCommit(Snapshot state, GitSource source) =>
        state.FindRunningRevision(source.Stack) is { DiffersFromFiles: false } running
        && running.GetFilesRevision() == source.Revision
        && state
            .GetServices(source.Stack)
            .All(service => service is { Overrides.Image: null } or { OneOffOf: not null });

    /// <summary>Returns the last deploy or rollback of a stack; null if none is stored.</summary>
    public static Deployment? FindLastRelease(Snapshot state, string stack) =>
        state
            .GetDeployments(stack)
            .LastOrDefault(d => d.Kind is DeploymentTrigger.Deploy or DeploymentTrigger.Rollback);

    private static (string State, string? Problem) ReadCommit(Snapshot state, GitSource source)
    {
        if (source.FetchFailure is { } failure)
            return ("unreachable", failure.Message);
        if (source.Refusal is { } refusal)
            return ("refused", refusal.Message);
        if (SourceConditions.FindWait(source) is { } wait)
            return ("waiting", wait.Message);
        if (source.Build is { Stage: CommitBuildStage.Building } build)
            return (
                "building",
                build.Job is null && BuildQueue.FindTurn(state, source) is null
                    ? "The build waits for a builder that is ready and free."
                    : null
            );
        if (source.Build is { Stage: CommitBuildStage.Deferred })
            return (
                "waiting",
                $"Commit {source.Commit} waits until the stack runs, and its last deployment has ended."
            );
        if (source.Commit is null)
            return ("deploying", null);
        var (name, problem) = ReadDeployed(state, source);
        return (name, source.VariableAttempt?.Problem ?? problem);
    }

    private static (string State, string? Problem) ReadRelease(Snapshot state, GitSource source, Stack stack)
    {
        var newest = state.FindNewestRevision(stack.Name);
        var isNewest = newest?.GetFilesRevision() == source.Revision;
        if (isNewest && FindLastRelease(state, stack.Name) is { State: DeploymentState.Running })
            return ("deploying", null);

        // A change of a variable, for example, neither mends a failed commit nor spoils one that runs.
        if ((isNewest || newest?.FilesOf is not null) && FindFailure(state, source) is { } failed)
            return ("failed", failed.Reason);
        if (!HasCommit(state, source) || IsChangedByHand(state, stack))
            return ("held", $"The stack was changed by hand. To undo that: gantry source sync {stack.Name}");
        if (SourceConditions.FindOutdatedBuild(state, source) is { } build)
            return ("outdated", $"{build.Message}\n{build.Fix}");
        return SourceConditions.FindHiddenVariables(source) is { } hidden
            ? ("held", $"{hidden.Message} {hidden.Fix}")
            : ("current", null);
    }

    /// <returns>The failed release of the commit; null if there is none, or it had no rollback and has recovered.</returns>
    private static Deployment? FindFailure(Snapshot state, GitSource source)
    {
        var releases = state
            .GetDeployments(source.Stack)
            .Where(d => d is { Service: null, Kind: DeploymentTrigger.Deploy })
            .ToList();

        // The release that has interrupted that of the commit decides for both.
        var own = releases.FindLast(d => d.ToRevision == source.Revision);
        var deciding = releases.SkipWhile(d => d != own).FirstOrDefault(d => d.State != DeploymentState.Superseded);
        if (deciding is not { State: DeploymentState.Failed })
            return null;
        var services = state
            .GetServices(source.Stack)
            .Where(service => service is { IsRemoved: false, OneOffOf: null });
        return HasCommit(state, source) && services.All(service => SourceConditions.HasRecovered(state, service))
            ? null
            : deciding;
    }
}
