using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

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

    /// <summary>Returns the response to a change, with the updates that it has begun. Jobs get the version at their next run.</summary>
    /// <param name="tx">Has made <paramref name="version"/> the current one.</param>
    public static SecretItem ToChangedItem(Transaction tx, StoredSecretVersion version, bool isDryRun)
    {
        var restarts = SecretConsumerFinder
            .FindServices(tx.State, version.Kind, version.Name)
            .Where(service => !service.Spec.Mode.IsJob && service.WantedReplicas > 0)
            .Select(service => (Service: service, Update: FindUpdate(tx, service, version)))
            .Where(found => found.Update is not null)
            .Select(found => new SecretRestart(
                found.Service.FullName,
                isDryRun ? null : found.Update!.Id,
                found.Service.Stack
            ));
        return SecretLists.ToItem(tx.State, version) with { Restarts = [.. restarts] };
    }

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

    // A caller that repeats the change waits for the update that the first call has begun.
    private static Deployment? FindUpdate(Transaction tx, Service service, StoredSecretVersion version) =>
        tx
            .State.GetDeployments(service.Stack)
            .LastOrDefault(d =>
                d.Service == service.Name
                && (
                    tx.Base.Find(d.Id) is null
                    || (d.State == DeploymentState.Running && d.CreatedAt == version.CreatedAt)
                )
            );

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
