using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Defines the watchable lists for secrets and configs, and the changes that affect them.</summary>
internal static class SecretLists
{
    public static WatchableList<SecretItem> Create(SecretKind kind) =>
        new(
            state =>
                state
                    .Secrets.Where(s => s.Kind == kind)
                    .Select(s => s.Name)
                    .Distinct()
                    .Order(StringComparer.Ordinal)
                    .Select(name => ToItem(state, state.FindSecret(kind, name)!)),
            item => item.Name,
            (state, name) => state.FindSecret(kind, name) is { } newest ? ToItem(state, newest) : null,
            (state, change) =>
                change switch
                {
                    ObjectChange.Of<StoredSecretVersion> { Latest: var secret } when secret.Kind == kind =>
                    [
                        secret.Name,
                    ],
                    ObjectChange.Of<Service> { Latest: var service } => service
                        .Container.GetGrants(kind)
                        .Select(g => g.Source),
                    _ => [],
                }
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Stack) ? item : null,
        };

    public static SecretItem ToItem(Snapshot state, StoredSecretVersion secret) =>
        new(
            secret.Name,
            secret.Version,
            secret.Stack,
            secret.CreatedAt,
            secret.CreatedBy,
            [.. SecretConsumerFinder.FindServices(state, secret.Kind, secret.Name).Select(s => s.FullName)]
        )
        {
            IsStored = secret.IsStored,
            RestoredVersion = secret.RestoredVersion,
            Labels = secret.Labels,
        };

    public static WatchableList<SecretVersionItem> CreateVersionList(SecretKind kind, string name) =>
        new(
            state => SecretItemMapper.ListVersions(state, kind, name),
            item => $"{item.Version}",
            (state, version) =>
                SecretItemMapper.ListVersions(state, kind, name).FirstOrDefault(v => $"{v.Version}" == version),
            (state, change) =>
                change switch
                {
                    ObjectChange.Of<StoredSecretVersion> { Latest: var secret }
                        when secret.Kind == kind && secret.Name == name => state
                        .GetSecretVersions(kind, name)
                        .Append(secret)
                        .Select(v => $"{v.Version}")
                        .Distinct(),
                    ObjectChange.Of<Service> or ObjectChange.Of<ServiceTask> => state
                        .GetSecretVersions(kind, name)
                        .Select(v => $"{v.Version}"),
                    _ => [],
                }
        );

    public static WatchableList<SecretConsumerItem> CreateConsumerList(SecretKind kind, string name) =>
        new(
            state => SecretItemMapper.ListConsumers(state, kind, name),
            use => use.Key,
            (state, key) => SecretItemMapper.FindConsumer(state, kind, name, key),
            (_, change) =>
                change switch
                {
                    ObjectChange.Of<Service> { Latest: var service } =>
                    [
                        SecretConsumerItem.FormatKey(service.Id, task: null),
                    ],
                    ObjectChange.Of<ServiceTask> { Latest: var task } =>
                    [
                        SecretConsumerItem.FormatKey(task.ServiceId, task.Id),
                        SecretConsumerItem.FormatKey(task.ServiceId, task: null),
                    ],
                    _ => [],
                }
        );
}
