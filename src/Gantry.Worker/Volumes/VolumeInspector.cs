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
            _ =>
                found
                    .Select(v =>
                        Inspect(v, command.IsMeasured, ct) with
                        {
                            HasFiles = VolumeFolder.Find(v) is { HasPlainData: true } folder
                                ? HasFiles(folder.DataPath)
                                : null,
                            Project = FindProjectStatus(v, ct),
                            DatabaseFolders = command.FindsDatabases ? FindDatabases(v) : null,
                        }
                    )
                    .ToList(),
            ct
        );
    }

    /// <inheritdoc cref="VolumeDiskUsage.HasFiles"/>
    public static bool HasFiles(string folder) =>
        Directory.Exists(folder)
        && Directory.EnumerateFileSystemEntries(folder).Any(entry => Path.GetFileName(entry) != "lost+found");

    private static List<string>? FindDatabases(VolumeDetails volume) =>
        VolumeFolder.Find(volume) is { HasPlainData: true } folder ? DatabaseFolderFinder.Find(folder) : null;

    private static ProjectVolumeStatus? FindProjectStatus(VolumeDetails volume, CancellationToken ct) =>
        ProjectVolumeName.Parse(volume.Name) is not null && VolumeFolder.Find(volume) is { HasPlainData: true } folder
            ? new ProjectVolume(folder).GetStatus(ct)
            : null;

    /// <summary>Blocks while it measures.</summary>
    /// <param name="omits">Selects the files whose size does not count.</param>
    public static VolumeDiskUsage Inspect(
        VolumeDetails volume,
        bool isMeasured,
        CancellationToken ct,
        Func<ScannedFile, bool>? omits = null
    )
    {
        if (!isMeasured || VolumeFolder.Find(volume) is not { HasPlainData: true } folder)
            return new VolumeDiskUsage(volume.Name, Bytes: -1, Containers: 0);
        long bytes = 0,
            modifiedAt = 0;
        using var root = folder.OpenData();
        FolderScanner.Scan(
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
        return new VolumeDiskUsage(volume.Name, bytes, Containers: 0)
        {
            ModifiedAt = DateTimeOffset.FromUnixTimeSeconds(modifiedAt),
        };
    }
}
