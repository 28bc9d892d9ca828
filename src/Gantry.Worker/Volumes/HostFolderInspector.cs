using Gantry.Host.Files;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Volumes;

/// <summary>Finds the writable bind mounts that are folders on this node's own disks.</summary>
/// <param name="root">The root folder of the machine.</param>
internal sealed class HostFolderInspector(string root, TimeProvider time)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    // Not 9p and virtiofs: they usually show a folder of the one machine that runs this virtual machine.
    private static readonly string[] NetworkFileSystems =
    [
        "afs",
        "beegfs",
        "ceph",
        "cifs",
        "gfs2",
        "gpfs",
        "lustre",
        "nfs",
        "nfs4",
        "ocfs2",
        "smb3",
        "fuse.ceph-fuse",
        "fuse.gcsfuse",
        "fuse.glusterfs",
        "fuse.juicefs",
        "fuse.mfs",
        "fuse.rclone",
        "fuse.s3fs",
        "fuse.seaweedfs",
        "fuse.sshfs",
    ];

    /// <summary>Fills in <see cref="ObservedTaskStatus.LocalFolders"/> once, after the start has triggered automatic mounts.</summary>
    public async ValueTask<ObservedTaskStatus> DescribeAsync(
        ObservedTaskStatus status,
        ContainerSpec spec,
        ObservedTaskContainer? container,
        CancellationToken ct
    ) =>
        status.LocalFolders is null && container?.StartedAt is not null && HostPaths.GetWritable(spec).Any()
            ? status with
            {
                LocalFolders = await FindLocalAsync(spec, ct),
            }
            : status;

    /// <summary>Returns a path below the root folder of the machine.</summary>
    public string GetPath(string path) => Path.Join(root, path);

    /// <summary>Tells what a path is, following links. Takes at most two seconds.</summary>
    public async Task<HostPathKind> ClassifyAsync(string path, CancellationToken ct)
    {
        var mounts = ParseMounts(await File.ReadAllLinesAsync(Path.Join(root, "proc/self/mountinfo"), ct));
        if (IsOnNetwork(path, mounts))
            return HostPathKind.Network;
        try
        {
            // A link may lead to a file server that does not answer.
            return await Task.Run(() => ClassifyTarget(path, mounts), ct).WaitAsync(LookupTimeout, time, ct);
        }
        catch (Exception ex) when (ex is TimeoutException or IOException or UnauthorizedAccessException)
        {
            return HostPathKind.EmptyFolder;
        }
    }

    /// <summary>Whether a writable bind mount has the files of a database. Takes at most two seconds for each.</summary>
    public async Task<bool> HasDatabaseAsync(ContainerSpec container, CancellationToken ct)
    {
        foreach (var path in HostPaths.GetWritableWithTemporary(container))
        {
            if (await HasDatabaseAsync(Path.Join(root, path), ct))
                return true;
        }

        return false;
    }

    /// <summary>Whether a file, or an entry of a folder, has such a name. What cannot be searched within two seconds may have one.</summary>
    /// <param name="path">As this process sees it.</param>
    public async Task<bool> MayHaveEntryAsync(string path, Predicate<string> isMatch, CancellationToken ct)
    {
        try
        {
            return await Task.Run(
                    () =>
                        File.Exists(path)
                            ? isMatch(Path.GetFileName(path))
                            : DatabaseFolderFinder.HasEntry(path, isMatch),
                    ct
                )
                .WaitAsync(LookupTimeout, time, ct);
        }
        catch (Exception ex) when (ex is TimeoutException or IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    /// <summary>Leaves out files without a write-ahead log, and what cannot be examined within two seconds. A missing path is empty.</summary>
    public async Task<IReadOnlyList<VolumeDiskUsage>> InspectAsync(IReadOnlyList<string> paths, CancellationToken ct)
    {
        List<VolumeDiskUsage> found = [];
        foreach (var path in paths)
        {
            if (await TryDescribeAsync(path, ct) is { } folder)
                found.Add(folder);
        }

        return found;
    }

    private static VolumeDiskUsage Describe(string name, string path)
    {
        var usage = new VolumeDiskUsage(name, Bytes: -1, Containers: 0) { HasFiles = VolumeInspector.HasFiles(path) };
        if (usage.HasFiles is false)
            return usage with { DatabaseFolders = [] };
        return usage with
        {
            DatabaseFolders = DatabaseFolderFinder.Find(path),
            ModifiedAt = VolumeInspector.FindLastChange(path),
        };
    }

    private static VolumeDiskUsage? DescribeFile(string name, string path) =>
        UnixFileSystem.GetRealPath(path) is { } real && SqliteFile.HasWriteAheadLog(real)
            ? new VolumeDiskUsage(name, Bytes: -1, Containers: 0) { HasWriteAheadLog = true }
            : null;

    private async Task<VolumeDiskUsage?> TryDescribeAsync(string name, CancellationToken ct)
    {
        var path = Path.Join(root, name);
        try
        {
            var folder = await Task.Run(() => File.Exists(path) ? DescribeFile(name, path) : Describe(name, path), ct)
                .WaitAsync(LookupTimeout, time, ct);
            var hasDeeperDatabase =
                folder is { HasFiles: true, DatabaseFolders: [] } && await HasDatabaseAsync(path, ct);
            return hasDeeperDatabase ? folder! with { DatabaseFolders = ["/"] } : folder;
        }
        catch (Exception ex) when (ex is TimeoutException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private async Task<bool> HasDatabaseAsync(string path, CancellationToken ct)
    {
        try
        {
            return await Task.Run(() => DatabaseFolderFinder.HasDatabase(path), ct).WaitAsync(LookupTimeout, time, ct);
        }
        catch (Exception ex) when (ex is TimeoutException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private async Task<IReadOnlyList<string>> FindLocalAsync(ContainerSpec container, CancellationToken ct)
    {
        List<string> local = [];
        foreach (var path in HostPaths.GetWritable(container))
        {
            if (await ClassifyAsync(path, ct) is HostPathKind.Folder or HostPathKind.EmptyFolder)
                local.Add(path);
        }

        return local;
    }

    private HostPathKind ClassifyTarget(string path, List<(string Point, string Type)> mounts) =>
        UnixFileSystem.GetRealPath(Path.Join(root, path)) switch
        {
            null => HostPathKind.EmptyFolder,
            var real when IsOnNetwork($"/{Path.GetRelativePath(root, real)}", mounts) => HostPathKind.Network,
            var real when !Directory.Exists(real) => HostPathKind.File,
            var real => Directory.EnumerateFileSystemEntries(real).Any()
                ? HostPathKind.Folder
                : HostPathKind.EmptyFolder,
        };

    // Of two mounts at one point, the later hides the earlier.
    private static bool IsOnNetwork(string path, List<(string Point, string Type)> mounts) =>
        mounts
            .Where(mount => UnixPath.Contains(mount.Point, path))
            .OrderBy(mount => mount.Point.Length)
            .TakeLast(1)
            .Any(mount => NetworkFileSystems.Contains(mount.Type));

    // 41 25 0:38 / /mnt/my\040files rw,relatime shared:1 - nfs4 files:/export rw
    private static List<(string Point, string Type)> ParseMounts(string[] lines) =>
        [
            .. from line in lines
            let fields = line.Split(' ')
            let separator = Array.IndexOf(fields, "-")
            where separator > 4
            select (fields[4].Replace(@"\040", " ", StringComparison.Ordinal), fields[separator + 1]),
        ];
}
