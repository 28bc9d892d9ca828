using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Orchestration.Reconcile.Stacks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Derives why stacks do not follow their git repositories, and services their image tags. Pure.</summary>
internal static class SourceConditions
{
    public static IEnumerable<Condition> Derive(Snapshot state) =>
        state.GetAll<GitSource>().SelectMany(source => Derive(state, source)).Concat(DeriveForImages(state));

    /// <returns>Null until a node has pulled the image.</returns>
    public static string? FindRunningDigest(Snapshot state, Service service) =>
        service.Container.ImageDigest
        ?? (
            state.FindRevision(service.Id, service.Revision)?.ImageIdentity is { } identity
                ? ImageReferenceParser.GetDigest(identity)
                : null
        );

    /// <summary>Whether all replicas run the newest version, although its release may have failed.</summary>
    public static bool HasRecovered(Snapshot state, Service service) =>
        ReleasePlanner.IsRunningWell(state, service with { HaltedRevision = null })
        && !state
            .GetTasks(service.Id)
            .Any(task => task.IsLive && (task.IsCrashLooping || task.Revision != service.Revision));

    /// <summary>Whether the service still has the image from before the change of its build context.</summary>
    public static bool IsOutdated(Snapshot state, string stack, SourceBuild build) =>
        build.Outdated is { } image
        && state.FindService(stack, build.Service) is { IsRemoved: false } service
        && service.Container.Image == image.Name
        && (FindRunningDigest(state, service) ?? image.Digest) == image.Digest;

    /// <returns>Null unless an image of the stack is older than its build context.</returns>
    public static Condition? FindOutdatedBuild(Snapshot state, GitSource source) =>
        source.Input?.Builds.Where(build => IsOutdated(state, source.Stack, build)).ToList()
            is [{ Outdated: { } first }, ..] builds
            ? Create(
                source,
                ConditionType.BuildOutdated,
                $"Old code runs in {string.Join(", ", builds.Select(build => build.Service))}: the build context has changed in commit {first.Commit}, and the image has not.",
                $"When CI has pushed the image, run 'gantry stack redeploy {source.Stack}'. To automate that, use ${{GANTRY_COMMIT}} as its tag. If the change needs no new image: gantry source update {source.Stack} --accept-images",
                first.Since
            ) with
            {
                Reason = ConditionReason.Overdue,
            }
            : null;

    /// <returns>Null unless a stored variable hides a value that a commit has changed.</returns>
    public static Condition? FindHiddenVariables(GitSource source) =>
        source.HiddenVariables is [var first, ..] names
            ? Create(
                source,
                ConditionType.VariableHidden,
                $"A commit has changed {string.Join(", ", names)}, but the stack runs with the stored value.",
                $"To use the commit's value: gantry env rm -p {source.Stack} {first}. To keep the stored one, set it again.",
                since: null
            ) with
            {
                Reason = ConditionReason.NotDeclared,
            }
            : null;

    /// <returns>Null unless a commit waits for its images.</returns>
    public static Condition? FindWait(GitSource source) =>
        source.Wait is { } wait
            ? Create(
                source,
                ConditionType.CommitWaiting,
                $"Commit {source.Commit} waits for {string.Join(", ", wait.Images)} until {source.FindDeadline():u}. {wait.Reason}",
                "Check the build in CI, the registry, and the cluster's login for it.",
                wait.Since
            ) with
            {
                Reason = ConditionReason.Overdue,
            }
            : null;

    private static IEnumerable<Condition> DeriveForImages(Snapshot state) =>
        from service in state.Services
        where service is { IsRemoved: false, FileSpec.ImageUpdate: not null }
        let check = state.FindByName<ImageCheck>(service.FullName)
        where
            check is not null
            && (
                check.Problem is not null
                || (
                    check.Digest is not null
                    && check.Digest != check.Running
                    && check.Running == FindRunningDigest(state, service)
                )
            )
            && !state.GetDeployments(service.Stack).Any(deployment => deployment.State == DeploymentState.Running)
        select new Condition(
            Condition.OfService,
            service.FullName,
            ConditionType.ImageOutdated,
            check.Problem is null ? ConditionReason.Overdue : ConditionReason.Failed,
            check.Problem ?? $"The registry has a new image for {service.Container.Image}. {check.Obstacle}".TrimEnd(),
            $"To deploy the newest images of the stack: gantry stack redeploy {service.Stack}"
        )
        {
            Since = check.CheckedAt,
            Stack = service.Stack,
        };

    private static IEnumerable<Condition> Derive(Snapshot state, GitSource source)
    {
        if (FindOutdatedBuild(state, source) is { } outdated)
            yield return outdated;
        if (FindHiddenVariables(source) is { } hidden)
            yield return hidden;
        if (source.PauseReason is { } pause)
            yield return Create(
                source,
                ConditionType.SourcePaused,
                pause.Message,
                $"Check 'gantry source inspect {source.Stack}', and then run 'gantry source resume {source.Stack}'. To keep it paused: gantry source pause {source.Stack}",
                pause.Since
            ) with
            {
                Reason = ConditionReason.Paused,
            };
        if (source.IsPaused)
            yield break;

        if (FindWait(source) is { } waiting)
            yield return waiting;
        if (source.FetchFailure is { } failure)
            yield return Create(
                source,
                ConditionType.SourceUnreachable,
                $"New commits are not deployed. {failure.Message}",
                $"Gantry keeps trying. To stop that: gantry source pause {source.Stack}",
                failure.Since
            );

        // The lines after the first quote the files, which must not reach a notification channel.
        if (source.Refusal is { } refusal)
            yield return Create(
                source,
                ConditionType.CommitRefused,
                $"Commit {source.Commit} was not deployed, and the stack is unchanged. {refusal.Message.Split('\n')[0]}",
                $"See 'gantry source inspect {source.Stack}'. Push a fix, or correct the cause and run: gantry source sync {source.Stack}",
                refusal.Since
            );
    }

    private static Condition Create(GitSource source, string type, string message, string fix, DateTimeOffset? since) =>
        new(Condition.OfStack, source.Stack, type, ConditionReason.Failed, message, fix)
        {
            Since = since,
            Stack = source.Stack,
        };
}
