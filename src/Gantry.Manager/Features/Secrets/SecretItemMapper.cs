using Gantry.Manager.Features.Tasks;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Features.Secrets;

/// <summary>Converts the versions of secrets and configs, and their uses, to their API representation. Pure.</summary>
internal static class SecretItemMapper
{
    /// <returns>The versions, newest first.</returns>
    public static IEnumerable<SecretVersionItem> ListVersions(Snapshot state, SecretKind kind, string name)
    {
        var users = SecretConsumerFinder.FindUses(state, kind, name).ToLookup(u => u.Version, u => u.Service.FullName);
        var current = state.FindSecret(kind, name)?.Version;
        return state
            .GetSecretVersions(kind, name)
            .Reverse()
            .Select(v => new SecretVersionItem(
                v.Version,
                v.Version == current,
                v.CreatedAt,
                v.CreatedBy,
                [.. users[v.Version].Distinct()]
            )
            {
                RestoredVersion = v.RestoredVersion,
            });
    }

    /// <param name="before">The state when the request arrived. A quick deployment can end before the response.</param>
    /// <returns>The deployments that this version began, unless they had ended before. Jobs get it at their next run.</returns>
    public static IEnumerable<SecretRestart> FindRestarts(
        Snapshot before,
        Snapshot state,
        StoredSecretVersion version
    ) =>
        from service in SecretConsumerFinder.FindServices(state, version.Kind, version.Name)
        where !service.Spec.Mode.IsJob && service.WantedReplicas > 0
        from deployment in state.GetDeployments(service.Stack)
        where
            deployment.Service == service.Name
            && deployment.CreatedAt == version.CreatedAt
            && before.Find(deployment.Id) is null or { State: DeploymentState.Running }
        select new SecretRestart(service.FullName, deployment.Id);

    public static IEnumerable<SecretConsumerItem> ListConsumers(Snapshot state, SecretKind kind, string name) =>
        SecretConsumerFinder.FindUses(state, kind, name).Select(u => ToItem(state, u));

    /// <param name="key">As in <see cref="SecretConsumerItem.Key"/>.</param>
    public static SecretConsumerItem? FindConsumer(Snapshot state, SecretKind kind, string name, string key) =>
        state.Find(ServiceId.Parse(key.Split('/')[0])) is { } service
            ? SecretConsumerFinder
                .FindServiceUses(state, service, kind, name)
                .Select(u => ToItem(state, u))
                .FirstOrDefault(u => u.Key == key)
            : null;

    private static SecretConsumerItem ToItem(Snapshot state, (Service Service, ServiceTask? Task, int Version) use)
    {
        var task = use.Task is { } found ? TaskItemMapper.ToItem(state, found) : null;
        return new SecretConsumerItem(
            use.Service.Id,
            use.Service.FullName,
            use.Version,
            task?.Id,
            task?.Name,
            task?.Node,
            task?.State
        );
    }
}
