using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;

namespace Gantry.Orchestration.Dangers;

/// <summary>Finds the folder of its storage in which a service looks for its database, by <c>subpath</c> and <c>PGDATA</c>. Pure.</summary>
internal static class DataFolderRules
{
    /// <inheritdoc cref="StorageChange.KeepsLayout"/>
    public static bool KeepsLayout(StoragePair pair) =>
        pair.MountAtPath is { } next
        && (pair.Mount.Subpath, pair.Old.Container.Image, FindVariable(pair.Old))
            == (next.Subpath, pair.Next.Container.Image, FindVariable(pair.Next));

    /// <returns>Null unless the service keeps its storage, and would look for its database in another folder of it.</returns>
    public static SuspectedDanger? FindMove(StoragePair pair)
    {
        if (pair.Replacement is not { } mount || mount.Source != pair.Mount.Source)
            return null;
        var oldFolder = GetDataFolder(pair.Old, pair.Mount);
        var folder = GetDataFolder(pair.Next, mount);
        var hasOtherSubpath = pair.MountAtPath is not null && pair.Mount.Subpath != mount.Subpath;
        if (folder == oldFolder || !(hasOtherSubpath || HasPostgresFolder(pair.Next, mount)))
            return null;

        return new(Danger.EmptyStart, mount.Source!, StorageMessages.DescribeOtherFolder(pair, folder))
        {
            NeedsDatabaseIn = $"/{pair.Mount.Subpath?.Trim('/')}",
            IsNewFolder = path => path == folder || MayBeImageFolder(pair.Next, mount, oldFolder, path),
        };
    }

    // Without PGDATA in the file, the image chooses a folder below the mount.
    private static bool MayBeImageFolder(Service service, Mount mount, string oldFolder, string path)
    {
        if (FindVariable(service) is not null || !ProjectFile.Contains(mount.Subpath?.Trim('/') ?? "", path))
            return false;
        return oldFolder is "" ? path is not "" : !ProjectFile.Contains(oldFolder, path);
    }

    /// <returns>The folder of the storage, such as <c>18/docker</c>.</returns>
    private static string GetDataFolder(Service service, Mount mount)
    {
        var folder = mount.Subpath?.TrimEnd('/') ?? "";
        if (HasPostgresFolder(service, mount))
            folder += GetPostgresFolder(service)[mount.Target.TrimEnd('/').Length..];
        return folder.Trim('/');
    }

    private static bool HasPostgresFolder(Service service, Mount mount) =>
        UnixPath.Contains(mount.Target, GetPostgresFolder(service));

    private static string GetPostgresFolder(Service service) =>
        (FindVariable(service) ?? "/var/lib/postgresql/data").TrimEnd('/');

    private static string? FindVariable(Service service) => service.Container.Environment.GetValueOrDefault("PGDATA");
}
