using Gantry.Model.ProjectFiles;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>Finds this node's copies of some volumes, and measures them on request.</summary>
internal static class VolumeInspector
{
    private const int SectorBytes = 512;
    private const int MaxSampledDepth = 4;
    private const int MaxSampledEntries = 20_000;

    /// <exception cref="EngineException">The engine does not answer.</exception>
    public static async Task<IReadOnlyList<VolumeDiskUsage>> InspectAsync(
        IEngine engine,
        NodeCommand.InspectVolumes command,
        CancellationToken ct
    )
    {
        var found = (await engine.Volumes.ListAsync(EngineObjectFilter.None, ct)).Where(v =>
            command.Names.Any(name => VolumeNameTemplate.Matches(name, v.Name))
        );
        return await BlockingStream.RunAsync(
            Stream.Null,
            _ => found.Select(volume => Describe(volume, command, ct)).ToList(),
            ct
        );
    }

    /// <inheritdoc cref="VolumeDiskUsage.HasFiles"/>
    public static bool HasFiles(string folder) =>
        Directory.Exists(folder)
        && Directory
            .EnumerateFileSystemEntries(folder)
            .Any(entry => Path.GetFileName(entry) is not ("lost+found" or VolumeFolder.StagingName));

    /// <summary>Returns when a file near the top of a folder was last modified; null if there is none. It reads a bounded number of entries.</summary>
    public static DateTimeOffset? FindLastChange(string folder)
    {
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            MaxRecursionDepth = MaxSampledDepth,
            AttributesToSkip = FileAttributes.ReparsePoint,
        };
        var entries = new DirectoryInfo(folder).EnumerateFileSystemInfos("*", options).Take(MaxSampledEntries);
        return entries.OfType<FileInfo>().Max(file => (DateTimeOffset?)file.LastWriteTimeUtc);
    }

    private static VolumeDiskUsage Describe(
        VolumeDetails volume,
        NodeCommand.InspectVolumes command,
        CancellationToken ct
    )
    {
        var usage = Inspect(volume, command.IsMeasured, ct);
        if (VolumeFolder.Find(volume) is not { HasPlainData: true } folder)
            return usage;

        usage = usage with { HasFiles = HasFiles(folder.DataPath), Project = FindProjectStatus(volume, ct) };
        if (!command.FindsDatabases)
            return usage;
        return usage with
        {
            DatabaseFolders = DatabaseFolderFinder.Find(folder.DataPath),
            ModifiedAt = usage.ModifiedAt ?? FindLastChange(folder.DataPath),
        };
    }

    private static ProjectVolumeStatus? FindProjectStatus(VolumeDetails volume, CancellationToken ct) =>
        ProjectVolumeName.Parse(volume.Name) is not null && VolumeFolder.Find(volume) is { HasPlainData: true } folder
            ? new ProjectVolume(folder).GetStatus(ct)
            : null;

    /// <summary>Blocks while it measures.</summary>
    public static VolumeDiskUsage Inspect(VolumeDetails volume, bool isMeasured, CancellationToken ct)
    {
        if (!isMeasured || VolumeFolder.Find(volume) is not { HasPlainData: true } folder)
            return new VolumeDiskUsage(volume.Name, Bytes: -1, Containers: 0);
        return Measure(folder, omits: null, ct);
    }

    /// <inheritdoc cref="Inspect"/>
    /// <param name="omits">Selects the files whose size does not count.</param>
    public static VolumeDiskUsage Measure(VolumeFolder folder, Func<ScannedFile, bool>? omits, CancellationToken ct)
    {
        long bytes = 0,
            modifiedAt = 0;
        using var root = folder.OpenData();
        FolderScanner.ScanStatus(
            root,
            file =>
            {
                bytes += omits?.Invoke(file) is true
                    ? 0
                    : Math.Min(file.Entry.Bytes, file.Status.Sectors * SectorBytes);
                modifiedAt = Math.Clamp(
                    file.Entry.ModifiedAt.Seconds,
                    modifiedAt,
                    DateTimeOffset.MaxValue.ToUnixTimeSeconds()
                );
            },
            ct
        );
        return new VolumeDiskUsage(folder.Name, bytes, Containers: 0)
        {
            ModifiedAt = DateTimeOffset.FromUnixTimeSeconds(modifiedAt),
        };
    }
}
