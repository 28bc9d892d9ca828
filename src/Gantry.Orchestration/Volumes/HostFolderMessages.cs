using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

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
        HostFolderRules.IsSingle(HostFolderRules.GetOwner(state, service))
            ? $"{service.FullName} writes to {FormatLocation(state, pin)}, and runs only there. {HowToRelease}"
            : $"{service.FullName}.{pin.Slot} writes to {FormatLocation(state, pin)}, and runs only there. Each replica stays with its own folder. To move this one without its files, add the constraint node.name!={state.Find(pin.Node)?.Name ?? pin.NodeName}. {HowToShare}";

    /// <returns>Null if no host folder holds the service.</returns>
    public static string? Describe(Snapshot state, Service service)
    {
        if (HostFolderRules.ListPins(state, service).FirstOrDefault() is { } pin)
            return DescribePin(state, service, pin);
        return HostFolderRules.GetMounted(state, service).FirstOrDefault() is { } folder
            ? DescribeMovable(service.FullName, folder.Path)
            : null;
    }

    /// <summary>Names the writable host folders of a deploy that a service leaves, or can lose.</summary>
    public static IEnumerable<string> FindWarnings(Snapshot state, StackSpec stack) =>
        DescribeFolders(state, stack).Where(folder => !folder.HoldsService).Select(folder => folder.Text);

    /// <summary>Names those that keep their service on its node.</summary>
    public static IEnumerable<string> FindNotes(Snapshot state, StackSpec stack) =>
        DescribeFolders(state, stack).Where(folder => folder.HoldsService).Select(folder => folder.Text);

    private static IEnumerable<FolderMessage> DescribeFolders(Snapshot state, StackSpec stack) =>
        stack
            .Services.Where(spec => state.Nodes.Skip(1).Any() && !PreDeployJob.Matches(spec))
            .SelectMany(HostPaths.GetUnshared, (spec, path) => DescribeFolder(state, stack.Name, spec, path))
            .OfType<FolderMessage>();

    private static FolderMessage? DescribeFolder(Snapshot state, string stack, ServiceSpec spec, string path)
    {
        var name = $"{stack}_{spec.Name}";
        var before = state.FindService(stack, spec.Name);
        var pinsReplicas = before?.WouldPinReplicas() ?? true;
        if (before is not null && HostPaths.GetUnshared(before.Spec).Contains(path))
            return DescribeKnownFolder(
                state,
                before with
                {
                    FileSpec = spec,
                    Overrides = ServiceOverrides.None,
                    PinsReplicas = pinsReplicas,
                },
                path
            );
        if (NamesOneNode(spec))
            return null;
        if (spec.Replicas > 1 && !pinsReplicas && spec.Placement.LocalFolders?.Contains(path) is not true)
            return new(DescribeMovable(name, path));
        if (spec.Replicas > 1)
            return new(
                $"{name} writes to {path} of its nodes. If that is a folder on a local disk, each replica sees only the files of its node, and stays there, also while it is down. {HowToShare}",
                HoldsService: true
            );
        return new(
            $"{name} writes to {path} of its node. If that is a folder on a local disk, the service stays on that node, also while it is down. {HowToRelease}",
            HoldsService: true
        );
    }

    private static FolderMessage? DescribeKnownFolder(Snapshot state, Service next, string path)
    {
        var homes = (next.HostFolders ?? []).Where(folder => folder.Path == path && folder.LeftAt is null).ToList();
        if (homes.Find(home => HostFolderRules.IsReleased(state, next, home)) is { } released)
            return new(
                $"{next.FullName} leaves {FormatLocation(state, released)} behind, because its constraints exclude that node. Gantry does not copy the folder."
            );
        if (homes.Count == 0 || NamesOneNode(next.Spec))
            return null;

        return HostFolderRules.ListPins(state, next).FirstOrDefault() is { } pin
            ? new(DescribePin(state, next, pin with { Path = path }), HoldsService: true)
            : new(DescribeMovable(next.FullName, path));
    }

    private static bool NamesOneNode(ServiceSpec spec) =>
        HostFolderRules.ParseNamedNodes(spec).Any(named => named.IsRequired);

    private static string DescribeMovable(string service, string path) =>
        $"{service} writes to {path} of its node. If that node is lost or drained, its task moves without the data of a local folder. "
        + $"To prevent that, list the folder in x-gantry.local_folders. {HowToShare}";

    private sealed record FolderMessage(string Text, bool HoldsService = false);
}
