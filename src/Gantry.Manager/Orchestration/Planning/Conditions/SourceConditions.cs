using Gantry.Manager.State;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Sources;

namespace Gantry.Manager.Orchestration.Planning.Conditions;

/// <summary>Derives why stacks do not follow their git repositories, and services their image tags. Pure.</summary>
internal static class SourceConditions
{
    public static IEnumerable<Condition> Derive(Snapshot state) =>
        state.GetAll<GitSource>().Where(source => !source.IsPaused).SelectMany(Derive).Concat(DeriveForImages(state));

    /// <returns>Null until a node has pulled the image.</returns>
    public static string? FindRunningDigest(Snapshot state, Service service) =>
        service.Container.ImageDigest
        ?? (
            state.FindRevision(service.Id, service.Revision)?.ImageIdentity is { } identity
                ? ImageReferenceParser.GetDigest(identity)
                : null
        );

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

    private static IEnumerable<Condition> Derive(GitSource source)
    {
        if (source.FetchFailure is { } failure)
            yield return Create(
                ConditionType.SourceUnreachable,
                $"New commits are not deployed. {failure.Message}",
                $"Gantry keeps trying. To stop that: gantry source pause {source.Stack}",
                failure.Since
            );

        // The lines after the first quote the files, which must not reach a notification channel.
        if (source.Refusal is { } refusal)
            yield return Create(
                ConditionType.CommitRefused,
                $"Commit {source.Commit} was not deployed, and the stack is unchanged. {refusal.Message.Split('\n')[0]}",
                $"See 'gantry source inspect {source.Stack}'. Push a fix, or correct the cause and run: gantry source sync {source.Stack}",
                refusal.Since
            );

        Condition Create(string type, string message, string fix, DateTimeOffset since) =>
            new(Condition.OfStack, source.Stack, type, ConditionReason.Failed, message, fix)
            {
                Since = since,
                Stack = source.Stack,
            };
    }
}
