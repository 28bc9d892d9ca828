using System.Text;
using Gantry.Host.Files;
using Gantry.Model.Services;
using Gantry.Worker.Docker;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Finds the volumes that hide the files of a built image behind those of an earlier one. The engine copies an image's files only
/// into an empty volume, and does so while it creates the container.
/// </summary>
internal sealed class BuiltFilesCheck
{
    /// <summary>Beside a volume's data. It has two lines: the image that has filled the volume, and one of its files.</summary>
    private const string RecordName = "gantry-filled-by";

    private readonly List<MountedVolume> _volumes;

    private BuiltFilesCheck(List<MountedVolume> volumes) => _volumes = volumes;

    /// <summary>Call it before the container is created.</summary>
    public static async Task<BuiltFilesCheck> BeginAsync(IEngine engine, ContainerSpec container, CancellationToken ct)
    {
        List<MountedVolume> volumes = [];
        foreach (var mount in container.Mounts.Where(mount => container.BuiltImage is not null && IsFilled(mount)))
        {
            var volume = await engine.Volumes.InspectAsync(mount.Source!, ct);
            if (VolumeFolder.Find(volume) is { HasPlainData: true } folder)
                volumes.Add(new MountedVolume(mount, folder, WasEmpty: FindFile(folder) is null));
        }

        return new BuiltFilesCheck(volumes);
    }

    /// <summary>Records which volumes the image has filled. Call it after the container is created, and before it starts.</summary>
    /// <param name="image">The content ID of the container's image.</param>
    /// <returns>A warning for each volume that another image has filled.</returns>
    public List<string> Complete(string? image)
    {
        List<string> warnings = [];
        foreach (var (mount, folder, wasEmpty) in _volumes)
        {
            try
            {
                if (wasEmpty)
                    Record(folder, image);
                else if (HasFilesOfOther(folder, image))
                    warnings.Add(
                        $"Volume {mount.Source} still has the files that another build put into {mount.Target}, and hides those of this image. Remove the mount, or copy the files when the container starts. If that is intended, set 'volume: {{nocopy: true}}' for the mount."
                    );
            }
            catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
            {
                // A full disk must not fail a task for the sake of a warning.
            }
        }

        return warnings;
    }

    private static bool IsFilled(Mount mount) =>
        mount is { Type: MountType.Volume, Source: not null, NoCopy: false, Subpath: null, ProjectPath: null };

    private static void Record(VolumeFolder folder, string? image)
    {
        if (FindFile(folder) is { } file)
            DurableFile.Write(GetRecordPath(folder), Encoding.UTF8.GetBytes($"{image}\n{file}"));
        else
            File.Delete(GetRecordPath(folder));
    }

    private static bool HasFilesOfOther(VolumeFolder folder, string? image) =>
        File.Exists(GetRecordPath(folder))
        && File.ReadAllText(GetRecordPath(folder)).Split('\n', 2) is [var filledBy, var file]
        && filledBy != image
        && Path.Exists(Path.Combine(folder.DataPath, file));

    // A folder for uploads often comes with nothing but a .gitkeep.
    private static string? FindFile(VolumeFolder folder)
    {
        try
        {
            return Directory
                .EnumerateFileSystemEntries(folder.DataPath)
                .Select(Path.GetFileName)
                .FirstOrDefault(name => name is not (['.', ..] or "lost+found"));
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static string GetRecordPath(VolumeFolder folder) => Path.Combine(folder.ParentPath, RecordName);

    private sealed record MountedVolume(Mount Mount, VolumeFolder Folder, bool WasEmpty);
}
