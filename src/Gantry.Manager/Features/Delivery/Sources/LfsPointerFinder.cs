using Gantry.Compose.Projects;
using Gantry.Model.ProjectFiles;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Warns of the files of a commit that only point into Git LFS. source: https://github.com/git-lfs/git-lfs/blob/main/docs/spec.md</summary>
internal static class LfsPointerFinder
{
    private const int MaxPointerBytes = 1024;

    public static IEnumerable<string> FindInMounts(List<ProjectSource> sources, ProjectSourceScanner scanner) =>
        from source in sources
        where (source.Tree?.Files ?? []).Any(file => file.Chunks is [var only] && IsPointer(scanner.ReadChunk(only)))
        select $"{source.Path} has files in Git LFS, which Gantry does not download. The containers get their pointers.";

    /// <summary>Looks at the contexts of the images that the cluster builds.</summary>
    public static IEnumerable<string> FindInBuilds(CommitFiles files)
    {
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            AttributesToSkip = FileAttributes.ReparsePoint,
        };
        return from context in files.Images.Images.Select(image => image.Service.Build!.Context).Distinct()
            let folder = new DirectoryInfo(Path.GetFullPath(context, files.Folder))
            where folder.Exists
            let pointer = folder
                .EnumerateFiles("*", options)
                .FirstOrDefault(file => file.Length < MaxPointerBytes && IsPointer(File.ReadAllBytes(file.FullName)))
            where pointer is not null
            select $"The build context {context} has files in Git LFS, such as {pointer.Name}, which Gantry does not download. The build gets their pointers.";
    }

    private static bool IsPointer(byte[] content) => content.AsSpan().StartsWith("version https://git-lfs."u8);
}
