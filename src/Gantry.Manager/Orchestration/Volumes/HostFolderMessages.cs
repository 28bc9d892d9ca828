using Gantry.Manager.State;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>Tells users what <see cref="HostFolderRules"/> mean for a service. Pure.</summary>
internal static class HostFolderMessages
{
    public const string HowToShare =
        "If all nodes share the folder, or its content is not needed, list it in x-gantry.shared_folders.";

    private const string HowToRelease =
        $"To move the service, copy the folder and add the constraint node.name==NODE. {HowToShare}";

    public static string FormatLocation(Snapshot state, HostFolder folder) =>
        state.Find(folder.Node) is { } node
            ? $"{folder.ExpandPath()} on node {node.Name}"
            : $"{folder.ExpandPath()} on the removed node {folder.NodeName}";

    public static string DescribePin(Snapshot state, Service service, HostFolder pin) =>
        $"{service.FullName} writes to {FormatLocation(state, pin)}, and runs only there. {HowToRelease}";

    /// <returns>Null if no host folder holds the service.</returns>
    public static string? Describe(Snapshot state, Service service)
    {
        if (HostFolderRules.FindPin(state, service) is { } pin)
            return DescribePin(state, service, pin);
        return HostFolderRules.GetMounted(state, service).FirstOrDefault() is { } folder
            ? DescribeMovable(service.FullName, folder.Path)
            : null;
    }

    /// <summary>Says for each writable host folder of a deploy whether it holds its service.</summary>
    public static IEnumerable<string> FindWarnings(Snapshot state, StackSpec stack) =>
        from spec in stack.Services
        where state.Nodes.Skip(1).Any() && !PreDeployJob.Matches(spec)
        from path in HostPaths.GetUnshared(spec)
        let warning = FindWarning(state, stack.Name, spec, path)
        where warning is not null
        select warning;

    private static string? FindWarning(Snapshot state, string stack, ServiceSpec spec, string path)
    {
        var (name, before) = ($"{stack}_{spec.Name}", state.FindService(stack, spec.Name));
        if (before is not null && HostPaths.GetUnshared(before.Spec).Contains(path))
            return FindKnownFolderWarning(
                state,
                before with
                {
                    FileSpec = spec,
                    Overrides = ServiceOverrides.None,
                },
                path
            );
        if (NamesOneNode(spec))
            return null;
        return spec.Replicas > 1
            ? DescribeMovable(name, path)
            : $"{name} writes to {path} of its node. If that is a folder on a local disk, the service stays on that node, also while it is down. {HowToRelease}";
    }

    private static string? FindKnownFolderWarning(Snapshot state, Service next, string path)
    {
        var homes = (next.HostFolders ?? []).Where(folder => folder.Path == path && folder.LeftAt is null).ToList();
        if (homes.Find(home => HostFolderRules.IsReleased(state, next, home)) is { } released)
            return $"{next.FullName} leaves {FormatLocation(state, released)} behind, because its constraints exclude that node. Gantry does not copy the folder.";
        if (homes.Count == 0 || NamesOneNode(next.Spec))
            return null;
        return HostFolderRules.FindPin(state, next) is { } pin
            ? DescribePin(state, next, pin with { Path = path })
            : DescribeMovable(next.FullName, path);
    }

    private static bool NamesOneNode(ServiceSpec spec) =>
        HostFolderRules.ParseNamedNodes(spec).Any(named => named.IsRequired);

    private static string DescribeMovable(string service, string path) =>
        $"{service} writes to {path} of its node. If that node is lost or drained, its task moves without the data of a local folder. "
        + $"To prevent that, use a volume or the constraint node.name==NODE. {HowToShare}";
}
