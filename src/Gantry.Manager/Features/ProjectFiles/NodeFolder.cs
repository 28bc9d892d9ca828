using Gantry.Manager.State;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.ProjectFiles;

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
        return state
            .GetRevisions(stack)
            .Where(_ => includesEarlier)
            .Reverse()
            .Select(revision => revision.Services)
            .Prepend(current)
            .Select(services => FindIn(state, stack, services, sources))
            .FirstOrDefault(folder => folder is not null);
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
        var matches = (
            from service in services
            from old in service.Container.Mounts
            from use in sources.Uses
            where old.Type == MountType.Bind && IsSameSource(old, use.Mount, service.Name == use.Service.Name)
            orderby old.ReadOnly
            select (
                Service: service,
                old.Source,
                Root: old.Source![..^(use.Mount.ProjectPath!.Length - sources.Root.Length)]
            )
        ).ToList();
        if (matches is not [var first, ..])
            return null;

        var mounts = state
            .GetRevisions(stack)
            .SelectMany(revision => revision.Services)
            .SelectMany(spec => spec.Container.Mounts);
        return new NodeFolder(
            first.Root,
            matches.SelectMany(match => GetNodes(state, stack, match.Service)).Distinct().ToList() is [var only]
                ? only
                : null
        )
        {
            WasWritable = mounts
                .Concat(first.Service.Container.Mounts)
                .Any(mount => !mount.ReadOnly && matches.Exists(match => match.Source == mount.Source)),
        };
    }

    private static bool IsSameSource(Mount old, Mount next, bool isSameService)
    {
        var names = next.ProjectPath![ProjectPath.GetSelfAndParents(next.ProjectPath!).Last().Length..];
        var isSameTarget = old.Target == next.Target;
        return old.Source!.EndsWith(names, StringComparison.Ordinal)
            && (
                old.Source == next.Source
                || (names.Length == 0 ? isSameService && isSameTarget : isSameService || isSameTarget)
            );
    }

    /// <summary>Returns the names of the nodes on which the slots of a service have run last.</summary>
    public static List<string> GetNodes(Snapshot state, string stack, ServiceSpec spec) =>
        FindPinnedNode(spec) is { } pinned
            ? [pinned]
            :
            [
                .. from service in state.GetServices(stack)
                where service.Name == spec.Name
                from task in state.GetTasks(service.Id)
                where task is { NodeId: not null, Observed.StartedAt: not null }
                group task by task.Name into slot
                select state.GetNodeName(slot.MaxBy(task => task.CreatedAt)!.NodeId!.Value),
            ];
}
