using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Host.Files;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>The folder in which the engine keeps a volume of its <c>local</c> driver.</summary>
/// <remarks>
/// The generation is a file beside the volume's data. It is removed with the volume, containers do not see it, and
/// unlike a label it can be changed, also on a volume that Gantry did not create.
/// </remarks>
internal sealed partial class VolumeFolder
{
    private const string MarkerName = "gantry.json";

    /// <summary>Where a worker that runs in a container finds the node's files.</summary>
    private static readonly string HostRoot = Environment.GetEnvironmentVariable("GANTRY_HOST_ROOT") ?? "";

    private readonly string _name;
    private readonly string _markerPath;

    private VolumeFolder(VolumeDetails volume, string dataPath)
    {
        (_name, DataPath) = (volume.Name, dataPath);
        _markerPath = Path.Combine(Path.GetDirectoryName(dataPath) ?? "", MarkerName);
        HasPlainData = volume.Options.Count == 0 && !RemappedRootRegex().IsMatch(dataPath);
    }

    public string DataPath { get; }

    /// <summary>Contains <see cref="DataPath"/>. Containers do not see it, and it is removed with the volume.</summary>
    public string ParentPath => Path.GetDirectoryName(DataPath)!;

    /// <summary>
    /// Whether <see cref="DataPath"/> has the files as containers see them. It does not if the engine mounts something
    /// there on demand, or shifts user IDs (<c>userns-remap</c>).
    /// </summary>
    public bool HasPlainData { get; }

    /// <returns>Null if the volume has another driver, or this process cannot see the engine's folders.</returns>
    public static VolumeFolder? Find(VolumeDetails volume) =>
        volume is { Driver: "local", Mountpoint: { Length: > 0 } path }
        && Directory.Exists(Path.GetDirectoryName(HostRoot + path))
            ? new VolumeFolder(volume, HostRoot + path)
            : null;

    /// <exception cref="InvalidDataException">The files of the volume cannot be accessed directly.</exception>
    public static VolumeFolder GetPlain(VolumeDetails volume) =>
        Find(volume) is { HasPlainData: true } folder
            ? folder
            : throw new InvalidDataException(
                $"Gantry cannot access the files of volume {volume.Name} directly: it has driver options, Docker uses userns-remap, or Docker's data directory is not visible to Gantry. Use 'gantry volume backup' and 'gantry volume restore --use' instead."
            );

    /// <exception cref="IOException">The folder does not exist.</exception>
    public FolderHandle OpenData() => FolderHandle.Open(DataPath);

    /// <returns>Null if the marker is missing or unreadable, in which case nothing is known about the copy.</returns>
    public VolumeCopy? ReadMarker()
    {
        try
        {
            return File.Exists(_markerPath)
                ? JsonWithoutDefaults.Read<VolumeCopy>(File.ReadAllBytes(_markerPath)) with
                {
                    Name = _name,
                }
                : null;
        }
        catch (Exception ex) when (ex is JsonException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="DurableFile.Write" path="/exception"/>
    public void WriteMarker(VolumeCopy marker) =>
        DurableFile.Write(_markerPath, JsonWithoutDefaults.WriteBytes(marker));

    [GeneratedRegex(@"/\d+\.\d+/volumes/[^/]+/_data$")]
    private static partial Regex RemappedRootRegex();
}
