using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>The relative mounts of a deploy that share one volume.</summary>
/// <param name="Root">The path of the project that is the root of the volume.</param>
/// <param name="Groups">Several if the mount of the root was removed, and those in it are left.</param>
internal sealed record VolumeMounts(ProjectVolumeName Volume, string Root, IReadOnlyList<ProjectMountGroup> Groups)
{
    public IEnumerable<(ServiceSpec Service, Mount Mount)> Uses => Groups.SelectMany(group => group.Uses);

    public bool IsWritable => Groups.Any(group => group.IsWritable);

    /// <summary>Returns those paths of the project that lie in the volume, relative to its root.</summary>
    public IEnumerable<string> ToEntries(IEnumerable<string> paths) =>
        paths.Where(path => ProjectPath.Contains(Root, path)).Select(path => ProjectPath.GetEntry(Root, path));

    public string FormatPaths(IEnumerable<string> entries) =>
        ProjectPath.FormatList([.. entries.Select(entry => ProjectPath.Join(Root, entry))]);

    public Mount CreateMount(Mount declared) =>
        new(MountType.Volume, $"{Volume}", declared.Target, declared.ReadOnly)
        {
            ProjectPath = declared.ProjectPath,
            NoCopy = true,
            Subpath = declared.ProjectPath == Root ? null : ProjectPath.GetEntry(Root, declared.ProjectPath!),
        };

    /// <summary>Gives files that have no owners to the numeric <c>user</c> of the service that writes there. A missing source becomes a folder.</summary>
    public ProjectSource AssignOwners(ProjectSource source)
    {
        var writers = (
            from use in Uses
            let ids = (use.Service.Container.User ?? "")
                .Split(':')
                .Select(id => uint.TryParse(id, out var number) ? number : 0)
                .ToList()
            where !use.Mount.ReadOnly && ids[0] > 0 && ProjectPath.Contains(source.Path, use.Mount.ProjectPath!)
            orderby use.Mount.ProjectPath!.Length descending
            select new ProjectFile(ProjectPath.GetEntry(source.Path, use.Mount.ProjectPath!))
            {
                User = ids[0],
                Group = ids.ElementAtOrDefault(1),
            }
        ).ToList();
        if (!source.HasNoOwners || writers.Count == 0)
            return source;
        var files = source.Tree?.Files ?? [new() { IsFolder = true, Mode = ProjectFile.DefaultFolderMode }];
        return source with
        {
            Tree = new([
                .. files.Select(file =>
                    file.WithOwner(writers.Find(writer => ProjectFile.Contains(writer.Path, file.Path)) ?? file)
                ),
            ]),
        };
    }
}
