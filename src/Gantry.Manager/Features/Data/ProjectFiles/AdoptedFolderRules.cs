using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>
/// Lets any deployer of a stack keep the folders of a node that the stack already mounts by a relative path. Pure.
/// </summary>
internal static class AdoptedFolderRules
{
    /// <param name="written">The deployed files as they were written. An absolute path there is no part of the project.</param>
    /// <param name="deployed">The services that those files were resolved to.</param>
    /// <param name="next">The resolved stack of this deploy.</param>
    /// <returns>Allow rules for this deploy alone.</returns>
    public static IEnumerable<string> Find(
        Snapshot state,
        StackSpec written,
        IReadOnlyList<ServiceSpec> deployed,
        StackSpec next
    ) =>
        from service in deployed
        where !HasNestedMounts(state, next.Name)
        join original in written.Services on service.Name equals original.Name
        let node = NodeFolder.GetNodes(state, next.Name, service).Distinct().ToList() is [var only] ? only : null
        from mount in service.Container.Mounts
        where mount.Type == MountType.Bind && node is not null
        where
            original.Container.Mounts.Any(other =>
                other.Target == mount.Target && other.ProjectPath is "." or ['.', '/', ..]
            )
        where StaysOn(node, mount, next)
        from privilege in HostPrivilegeDetector.Detect(
            new ContainerSpec(service.Container.Image) { Mounts = [mount, mount with { ReadOnly = true }] }
        )
        select privilege.Rule;

    // A deployer could replace the inner source with a link to any path of the node, and cause a rollback to it.
    private static bool HasNestedMounts(Snapshot state, string stack)
    {
        var binds = state
            .GetServices(stack)
            .SelectMany(service => state.GetRevisions(service.Id))
            .SelectMany(revision => revision.Container.Mounts)
            .Where(mount => mount.Type == MountType.Bind)
            .ToList();
        return binds.Exists(outer =>
            !outer.ReadOnly
            && binds.Exists(inner => inner.Source!.StartsWith($"{outer.Source}/", StringComparison.Ordinal))
        );
    }

    private static bool StaysOn(string node, Mount mount, StackSpec next) =>
        next
            .Services.Where(service => service.Container.Mounts.Any(other => other.Source == mount.Source))
            .All(service => NodeFolder.FindPinnedNode(service) == node);
}
