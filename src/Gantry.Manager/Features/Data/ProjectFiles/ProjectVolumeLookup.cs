using Gantry.Model.ProjectFiles;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>Finds the volume that has the data of a relative mount. Pure.</summary>
/// <remarks>
/// <list type="number">
/// <item>A path that is deployed keeps its volume.</item>
/// <item>Any other gets the volume that is named after it, or after a folder around it.</item>
/// <item>After a move of the compose file, <c>../data</c> gets the volume of <c>./data</c>, and the other way round.</item>
/// </list>
/// </remarks>
internal sealed class ProjectVolumeLookup(MountResolution resolution)
{
    private static readonly string[] Levels = [".", "..", "../..", "../../.."];

    /// <summary>The relative paths that the stack mounts after the deploy.</summary>
    private readonly List<string> _mounted = resolution.ListRelativeMounts().ConvertAll(mount => mount.ProjectPath!);

    /// <param name="isWritable">Whether a service writes to it after the deploy.</param>
    /// <returns>The volume, or null if there is none; and the path of the project that is its root.</returns>
    public (ProjectVolumeName? Volume, string Root) Find(string path, bool isWritable)
    {
        if (resolution.FindDeployed(path) is { } mount)
            return (ProjectVolumeName.Parse(mount.Source!), mount.GetProjectRoot());

        var roots = ProjectPath.GetSelfAndParents(path).ToList();
        var matches = roots.SelectMany(root => FindNamedAfter(root, root)).ToList();
        if (matches.Count == 0)
            matches = [.. roots.SelectMany(FindMoved)];

        return matches
            .Where(match => isWritable || !IsGivenUp(match.Volume))
            .OrderByDescending(match => resolution.FindDeployed(match.Volume) is not null)
            .ThenByDescending(match => match.Volume.Number)
            .FirstOrDefault();
    }

    private IEnumerable<(ProjectVolumeName Volume, string Root)> FindNamedAfter(string name, string root) =>
        resolution
            .Volumes.Keys.Where(volume => volume.Key == ProjectVolumeName.GetKey(name) && !StaysElsewhere(volume, root))
            .Select(volume => (volume, root));

    private IEnumerable<(ProjectVolumeName Volume, string Root)> FindMoved(string root)
    {
        var names = root[ProjectPath.GetSelfAndParents(root).Last().Length..];
        var spellings = Levels.Select(level => level + names).Where(other => other != root).ToList();
        if (!_mounted.Contains(root) || spellings.Exists(IsMounted))
            return [];
        return spellings.SelectMany(other => FindNamedAfter(other, root));
    }

    private bool StaysElsewhere(ProjectVolumeName volume, string root) =>
        resolution.FindDeployed(volume)?.GetProjectRoot() is { } deployed && deployed != root && IsMounted(deployed);

    private bool IsMounted(string folder) => _mounted.Exists(path => ProjectPath.Contains(folder, path));

    private bool IsGivenUp(ProjectVolumeName volume) =>
        resolution.FindDeployed(volume) is null
        && resolution.State.FindByName<StoredFileAnswers>(resolution.Stack.Name)?.GivenUpVolumes?.Contains($"{volume}")
            is true;
}
