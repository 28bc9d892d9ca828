using Gantry.Model.ProjectFiles;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>Hides the differences in owners and modes that come from who has checked the files out. Pure.</summary>
internal static class CheckoutAccess
{
    private const int GroupWrite = 0b000_010_000;
    private const int WriteBits = 0b000_010_010;
    private const int DefaultFileMode = 0b110_100_100;

    /// <summary>Gives the sent entries the owners of the previous ones. A new entry follows its folder.</summary>
    /// <param name="sent">A folder comes before what is in it.</param>
    /// <param name="replaced">If no content differs at such a path, the user wants its owners and modes.</param>
    /// <param name="isDataFolder">Such a folder also keeps its mode against a default one. PostgreSQL refuses 0755.</param>
    public static IReadOnlyList<ProjectFile> Inherit(
        IReadOnlyList<ProjectFile> sent,
        ProjectTree? previous,
        IEnumerable<string> replaced,
        Func<string, bool> isDataFolder
    )
    {
        if (
            previous?.Files.Count == sent.Count
            && sent.Zip(previous.Files).All(pair => IsSameEntry(pair.First, pair.Second))
        )
            return sent;

        var before = (previous?.Files ?? []).ToDictionary(file => file.Path);
        var exact = replaced
            .Where(path =>
                sent.All(file =>
                    !ProjectFile.Contains(path, file.Path) || file.HasSameContent(before.GetValueOrDefault(file.Path))
                )
            )
            .ToList();
        Dictionary<string, (ProjectFile Sent, ProjectFile Result)> done = [];
        foreach (var file in sent)
            done[file.Path] = (
                file,
                exact.Exists(path => ProjectFile.Contains(path, file.Path))
                    ? file
                    : InheritEntry(
                        file,
                        before.GetValueOrDefault(file.Path),
                        done.GetValueOrDefault(ProjectFile.GetParent(file.Path)),
                        isDataFolder
                    )
            );
        return [.. sent.Select(file => done[file.Path].Result)];
    }

    private static bool IsSameEntry(ProjectFile file, ProjectFile old) =>
        file.Path == old.Path && IsSameKind(file, old) && file.HasSameAccess(old);

    private static bool IsSameKind(ProjectFile file, ProjectFile old) =>
        (old.IsFolder, old.LinkTarget is null) == (file.IsFolder, file.LinkTarget is null);

    private static ProjectFile InheritEntry(
        ProjectFile file,
        ProjectFile? old,
        (ProjectFile? Sent, ProjectFile Result) folder,
        Func<string, bool> isDataFolder
    )
    {
        if (old is null || !IsSameKind(file, old))
            return folder.Sent?.HasSameOwner(file) == true ? file.WithOwner(folder.Result) : file;
        if ((file.Mode & ~GroupWrite) is not (DefaultFileMode or ProjectFile.DefaultFolderMode))
            return file.WithOwner(old);
        // The umask has chosen this mode, so it says nothing about who may write.
        var mode =
            file.IsFolder && isDataFolder(file.Path) ? old.Mode : (file.Mode & ~WriteBits) | (old.Mode & WriteBits);
        return file.WithOwner(old) with { Mode = mode };
    }
}
