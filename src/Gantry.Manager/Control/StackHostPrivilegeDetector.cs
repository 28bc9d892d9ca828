using Gantry.Manager.State;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Control;

/// <summary>
/// Finds what in a stack gives containers access to the node itself: anyone who can grant that to their own container
/// can become root on the node, so it requires administrator access. Pure. It checks the model, so it does not matter
/// how the file wrote it.
/// </summary>
internal static class StackHostPrivilegeDetector
{
    /// <returns>One line per field, with the access that it asks for.</returns>
    public static IEnumerable<string> Of(Snapshot state, StackSpec stack) =>
    [
        .. stack.Services.SelectMany(s => OfContainer(s.Name, s.Container)),
        .. OfNetworks(stack.Networks),
        .. OfVolumes(stack.Volumes.Concat(stack.Volumes.SelectMany(v => Existing(state, v.Name)))),
    ];

    /// <summary>Checks one container with the networks and volumes that it uses. A sidecar also has the access of the container beside it.</summary>
    public static IEnumerable<string> Of(Snapshot state, string stack, string service, ContainerSpec container)
    {
        List<string> found = [];
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var name = service; seen.Add(name);)
        {
            found.AddRange(OfContainer(name, container));
            found.AddRange(OfNetworks(container.Networks.Select(n => state.FindNetwork(n.Network)?.Spec).OfType<NetworkSpec>()));
            found.AddRange(container.Mounts.Where(m => m.Type is MountType.Volume).SelectMany(m => OfVolume(state, m.Source ?? "")));
            if (container.SidecarOf is { } host && state.FindService(stack, host) is { } beside)
                (name, container) = (host, beside.Container);
        }

        return found;
    }

    public static IEnumerable<string> Of(Snapshot state, Service service) => Of(state, service.Stack, service.Name, service.Container);

    public static IEnumerable<string> OfVolume(Snapshot state, string volume) => OfVolumes(Existing(state, volume));

    /// <summary>
    /// What workers may give the containers of a stack once this is deployed by somebody who may: what it asks for, and what those of
    /// earlier revisions were given, which an update may return to.
    /// </summary>
    /// <returns>As <see cref="HostPrivilegeDetector.Of"/>.</returns>
    public static IReadOnlyList<string> Granted(Snapshot state, StackSpec stack)
    {
        var earlier = state.ServicesOf(stack.Name).SelectMany(s => state.RevisionsOf(s.Id)).SelectMany(r => HostPrivilegeDetector.Of(r.Container));

        // Before the first deploy by a version that records it, all that runs was checked when it was deployed.
        var known = state.FindStack(stack.Name)?.GrantedAccess;
        return [.. stack.Services.SelectMany(s => HostPrivilegeDetector.Of(s.Container)).Union(known is null ? earlier : earlier.Intersect(known)).Order(StringComparer.Ordinal)];
    }

    // A volume that exists is used as it is, whatever the file says of it: also one of another stack, or of one that is gone.
    private static IEnumerable<VolumeSpec> Existing(Snapshot state, string volume) =>
        state.Nodes.SelectMany(n => n.MadeVolumes ?? []).Where(v => v.Name == volume).Append(state.FindVolume(volume)?.Spec).OfType<VolumeSpec>();

    private static IEnumerable<string> OfNetworks(IEnumerable<NetworkSpec> networks) =>
        networks.Where(n => !n.IsBridge || n.Options.Count > 0).Select(n => $"networks.{n.Name}: driver {n.Driver}{Options(n.Options)}");

    private static IEnumerable<string> OfVolumes(IEnumerable<VolumeSpec> volumes) =>
        volumes.Where(ReachesOut).Select(v => $"volumes.{v.Name}: driver {v.Driver}{Options(v.Options)}").Distinct();

    private static IEnumerable<string> OfContainer(string service, ContainerSpec container) => HostPrivilegeDetector.Of(container).Select(field => $"services.{service}.{field}");

    // A tmpfs belongs to the volume itself. Everything else that the local driver mounts is on the node or on a machine
    // that the node can reach: `device` with `o: bind`, an overlay's `lowerdir`, NFS. Other drivers are programs on the
    // node.
    private static bool ReachesOut(VolumeSpec volume) =>
        volume.Driver != "local" || (volume.Options.Count > 0 && volume.Options.GetValueOrDefault("type") != "tmpfs");

    private static string Options(IReadOnlyDictionary<string, string> options) =>
        options.Count == 0 ? "" : $" with {string.Join(", ", options.OrderBy(o => o.Key, StringComparer.Ordinal).Select(o => $"{o.Key}={o.Value}"))}";
}

/// <summary>
/// Finds what a stack uses of others: whoever may change only one stack must not reach the data of another through it. Pure.
/// </summary>
internal static class CrossStackReferenceFinder
{
    /// <returns>One line per field.</returns>
    public static IEnumerable<string> Of(Snapshot state, StackSpec stack) =>
    [
        .. stack.Networks.Where(n => n.External).Select(n => $"networks.{n.Name}: external"),
        .. stack.Volumes.Where(v => v.External).Select(v => $"volumes.{v.Name}: external"),
        .. stack.Volumes.Where(v => !v.External && IsOfOthers(state, stack.Name, v.Name)).Select(v => $"volumes.{v.Name}: exists already"),
        .. from service in stack.Services
           from kind in (SecretKind[])[SecretKind.Secret, SecretKind.Config]
           from grant in service.Container.GrantsOf(kind)
           where state.FindSecret(kind, grant.Source) is { } known && known.Stack != stack.Name
           select $"services.{service.Name}.{SecretKindNames.Of(kind)}s: {grant.Source}",
    ];

    // A volume that exists is used as it is. What a stack left behind when it was removed is known by its name alone.
    private static bool IsOfOthers(Snapshot state, string stack, string volume) =>
        state.FindVolume(volume)?.Stack != stack
        && !volume.StartsWith($"{stack}_", StringComparison.Ordinal)
        && state.Nodes.Any(n => n.ForeignVolumes.Contains(volume) || n.MadeVolumes?.Any(m => m.Name == volume) == true);
}
