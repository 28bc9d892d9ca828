using Gantry.Manager.State;
using Gantry.Model.Images;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Changes;

/// <summary>
/// Finds references to resources of other stacks, so that a stack-scoped role cannot reach another stack's data. Pure.
/// </summary>
internal static class CrossStackReferenceFinder
{
    /// <returns>One entry for each such field.</returns>
    public static IEnumerable<Privilege> Find(Snapshot state, StackSpec stack) =>
        [
            .. stack
                .Networks.Where(n => n.External)
                .Select(n => Privilege.Create($"networks.{n.Name}: external", PrivilegeField.ExternalNetworks, n.Name)),
            .. stack
                .Networks.Where(n =>
                    !n.External && state.FindNetwork(n.Name) is { } existing && existing.Stack != stack.Name
                )
                .Select(n =>
                    Privilege.Create($"networks.{n.Name}: exists already", PrivilegeField.ExternalNetworks, n.Name)
                ),
            .. stack
                .Volumes.Where(v => v.External)
                .Select(v => Privilege.Create($"volumes.{v.Name}: external", PrivilegeField.ExternalVolumes, v.Name)),
            .. stack
                .Volumes.Where(v => !v.External && IsOfOthers(state, stack.Name, v.Name))
                .Select(v =>
                    Privilege.Create($"volumes.{v.Name}: exists already", PrivilegeField.ExternalVolumes, v.Name)
                ),
            .. from service in stack.Services
            from kind in (SecretKind[])[SecretKind.Secret, SecretKind.Config]
            from grant in service.Container.GetGrants(kind)
            where !BelongsTo(state, stack.Name, kind, grant.Source)
            select Privilege.Create(
                $"services.{service.Name}.{SecretKindNames.Format(kind)}s: {grant.Source}",
                kind == SecretKind.Secret ? PrivilegeField.ExternalSecrets : PrivilegeField.ExternalConfigs,
                grant.Source
            ),
            .. from service in stack.Services
            from secret in service.Ingress.Select(r => r.BasicAuth).OfType<string>()
            where !BelongsTo(state, stack.Name, SecretKind.Secret, secret)
            select Privilege.Create(
                $"services.{service.Name}.x-gantry.ingress.basic_auth: {secret}",
                PrivilegeField.ExternalSecrets,
                secret
            ),
            .. from service in stack.Services
            from image in service.Container.GetImages()
            from privilege in InspectImage(stack.Name, service.Name, image)
            select privilege,
        ];

    /// <summary>Whoever runs an image can read it, so one below another stack's name in the registry counts too.</summary>
    public static IEnumerable<Privilege> InspectImage(string stack, string service, string image) =>
        ClusterRegistry.Contains(image)
        && ClusterRegistry.Parse(image).Repository is var repository
        && ClusterRegistry.GetStack(repository) != stack
            ? [Privilege.Create($"services.{service}.image: {image}", PrivilegeField.ExternalImages, repository)]
            : [];

    // A stack that could take any free name would receive the value that an administrator later stores under it.
    private static bool BelongsTo(Snapshot state, string stack, SecretKind kind, string name) =>
        state.FindSecret(kind, name) is { } existing
            ? existing.Stack == stack
            : name.StartsWith($"{stack}_", StringComparison.Ordinal);

    // A volume that exists is used as it is.
    private static bool IsOfOthers(Snapshot state, string stack, string volume) =>
        state.FindVolume(volume)?.Stack != stack
        && state.Nodes.Any(n =>
            n.ForeignVolumes.Any(name => VolumeNameTemplate.Matches(volume, name))
            || n.MadeVolumes?.Any(m => VolumeNameTemplate.Matches(volume, m.Name) && !IsLeftBy(stack, m)) == true
        );

    // The name alone is ambiguous: shop_backup_data may belong to shop or to shop_backup. It counts only for volumes
    // without the label.
    private static bool IsLeftBy(string stack, VolumeSpec actual) =>
        actual.Stack is { } owner ? owner == stack : actual.Name.StartsWith($"{stack}_", StringComparison.Ordinal);
}
