using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>The relative bind mounts of a stack whose sources are one path of the project, or lie in it.</summary>
internal sealed record ProjectMountGroup(string Root, IReadOnlyList<(ServiceSpec Service, Mount Mount)> Uses)
{
    public bool IsWritable => Uses.Any(use => !use.Mount.ReadOnly);

    public static List<ProjectMountGroup> FromStack(StackSpec stack)
    {
        var uses = (
            from service in stack.Services
            from mount in service.Container.Mounts
            where mount.ProjectPath is not null
            select (service, mount)
        ).ToList();
        var paths = uses.Select(use => use.mount.ProjectPath).ToHashSet();
        return
        [
            .. uses.GroupBy(
                use => ProjectPath.GetSelfAndParents(use.mount.ProjectPath!).Last(paths.Contains),
                (root, same) => new ProjectMountGroup(root, [.. same])
            ),
        ];
    }

    /// <summary>Whether its root is a parent of the project folder, in which the other's lies under an unknown name.</summary>
    public bool Surrounds(ProjectMountGroup other) =>
        Path.GetFileName(Root) == ".." && ProjectPath.CountLevelsUp(other.Root) < ProjectPath.CountLevelsUp(Root);
}
