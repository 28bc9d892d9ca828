using Gantry.Manager.Features.Sources.Builds;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.Orchestration.Planning.Conditions;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Sources;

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
        return source.Commit is null ? ("deploying", null) : ReadDeployed(state, source);
    }

    private static (string State, string? Problem) ReadRelease(Snapshot state, GitSource source, Stack stack)
    {
        var held = ("held", $"The stack was changed by hand. To undo that: gantry source sync {stack.Name}");
        if (stack.Revision != source.Revision)
            return held;
        var last = FindLastRelease(state, stack.Name);
        if (last is { State: DeploymentState.Running })
            return ("deploying", null);
        if (last is { State: DeploymentState.Failed } && !RunsCommitDespite(state, stack, last))
            return ("failed", last.Reason);
        if (IsChangedByHand(state, stack))
            return held;
        return SourceConditions.FindOutdatedBuild(state, source) is { } build
            ? ("outdated", $"{build.Message}\n{build.Fix}")
            : ("current", null);
    }

    // Either only a newer image was rolled back, or the release had no rollback and has recovered.
    private static bool RunsCommitDespite(Snapshot state, Stack stack, Deployment failed)
    {
        var services = state
            .GetServices(stack.Name)
            .Where(service => service is { IsRemoved: false, OneOffOf: null })
            .ToList();
        if (stack.Release?.Failure is not null || services.Exists(service => service.Rollback is not null))
            return failed.Commit is null && !FailedReleaseQueries.HasUndoneFiles(state, stack);
        return stack.AppliedRevision == stack.Revision
            && services.TrueForAll(service => SourceConditions.HasRecovered(state, service));
    }
}
