using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>A path of a node that a relative bind mount keeps using, because its data is there.</summary>
/// <param name="Path">Where the root of the mount's group is on the node.</param>
/// <param name="Node">The node's name; null if it is unknown, or if tasks have run on several.</param>
internal sealed record NodeFolder(string Path, string? Node)
{
    private const string ConstraintPrefix = "node.name==";

    /// <summary>Whether a container of the stack could write there, now or in a stored revision.</summary>
    public bool WasWritable { get; private init; }

    public string? Constraint => Node is null ? null : ConstraintPrefix + Node;

    /// <summary>
    /// Finds the path that the stack mounts now for these sources: after an import, a deploy with <c>--in-place</c>, or
    /// one by a version that did not send files. That deploy may have come from another checkout. Pure.
    /// </summary>
    /// <param name="includesEarlier">Also finds a mount that was removed in a stored revision.</param>
    public static NodeFolder? FindMounted(Snapshot state, string stack, ProjectMountGroup sources, bool includesEarlier)
    {
        var current = state
            .GetServices(stack)
            .Where(service => service is { IsRemoved: false, OneOffOf: null })
            .Select(service => service.Spec);
        var folder = FindIn(state, stack, current, sources);
        if (folder is not null || !includesEarlier)
            return folder;
        return state
            .GetRevisions(stack)
            .Reverse()
            .Select(revision => FindIn(state, stack, revision.Services, sources))
            .FirstOrDefault(earlier => earlier is not null);
    }

    /// <returns>The name of the only node that the service may run on; null if it has no such constraint.</returns>
    public static string? FindPinnedNode(ServiceSpec spec) =>
        spec
            .Placement.Constraints.FirstOrDefault(text => text.StartsWith(ConstraintPrefix, StringComparison.Ordinal))
            ?[ConstraintPrefix.Length..].Trim();

    private static NodeFolder? FindIn(
        Snapshot state,
        string stack,
        IEnumerable<ServiceSpec> services,
        ProjectMountGroup sources
    )
    {
        var matches = services
            .SelectMany(service => FindMatches(service, sources))
            .OrderBy(match => match.Mount.ReadOnly)
            .ToList();
        if (matches.Count == 0)
            return null;

        var first = matches[0];
        var nodes = matches.SelectMany(match => GetNodes(state, stack, match.Service)).Distinct().ToList();
        var mounts = state
            .GetRevisions(stack)
            .SelectMany(revision => revision.Services)
            .Append(first.Service)
            .SelectMany(spec => spec.Container.Mounts);
        return new NodeFolder(first.Root, nodes.Count == 1 ? nodes[0] : null)
        {
            WasWritable = mounts.Any(mount =>
                !mount.ReadOnly && matches.Exists(match => match.Mount.Source == mount.Source)
            ),
        };
    }

    private static IEnumerable<MatchingMount> FindMatches(ServiceSpec service, ProjectMountGroup sources)
    {
        foreach (var old in service.Container.Mounts.Where(mount => mount.Type == MountType.Bind))
        {
            foreach (var (user, mount) in sources.Uses)
            {
                if (!IsSameSource(old, mount, isSameService: service.Name == user.Name))
                    continue;
                var lengthBelowRoot = mount.ProjectPath!.Length - sources.Root.Length;
                yield return new MatchingMount(service, old, old.Source![..^lengthBelowRoot]);
            }
        }
    }

    private static bool IsSameSource(Mount old, Mount next, bool isSameService)
    {
        var names = next.ProjectPath![ProjectPath.GetSelfAndParents(next.ProjectPath!).Last().Length..];
        if (!old.Source!.EndsWith(names, StringComparison.Ordinal))
            return false;
        if (old.Source == next.Source)
            return true;
        var isSameTarget = old.Target == next.Target;
        return names.Length == 0 ? isSameService && isSameTarget : isSameService || isSameTarget;
    }

    /// <summary>Returns the names of the nodes on which the slots of a service have run last.</summary>
    public static List<string> GetNodes(Snapshot state, string stack, ServiceSpec spec)
    {
        if (FindPinnedNode(spec) is { } pinned)
            return [pinned];
        var lastOfEachSlot = state
            .GetServices(stack)
            .Where(service => service.Name == spec.Name)
            .SelectMany(service => state.GetTasks(service.Id))
            .Where(task => task is { NodeId: not null, Observed.StartedAt: not null })
            .GroupBy(task => task.Name)
            .Select(slot => slot.MaxBy(task => task.CreatedAt)!);
        return [.. lastOfEachSlot.Select(task => state.GetNodeName(task.NodeId!.Value))];
    }

    /// <summary>A deployed bind mount of one of the sources.</summary>
    /// <param name="Root">Where it has the root of their group on the node.</param>
    private sealed record MatchingMount(ServiceSpec Service, Mount Mount, string Root);
}
