using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>The folder in which the engine keeps a volume of its <c>local</c> driver, or a host folder that a backup saves.</summary>
/// <remarks>
/// The generation is a file beside the volume's data. It is removed with the volume, containers do not see it, and
/// unlike a label it can be changed, also on a volume that Gantry did not create.
/// </remarks>
internal sealed partial class VolumeFolder
{
    /// <summary>Ends the name of the folder with the download for a host folder. It is fixed, so that the next attempt removes what a crash has left.</summary>
    public const string StagingName = ".gantry-restore";

    private const string MarkerName = "gantry.json";

    /// <summary>Where a worker that runs in a container finds the node's files.</summary>
    private static readonly string HostRoot = Environment.GetEnvironmentVariable("GANTRY_HOST_ROOT") ?? "";

    private VolumeFolder(string name, string dataPath, string parentPath) =>
        (Name, DataPath, ParentPath) = (name, dataPath, parentPath);

    public string Name { get; }

    public string DataPath { get; }

    /// <summary>
    /// Has Gantry's files about the data, which containers do not see. That of a volume contains <see cref="DataPath"/>, and is
    /// removed with it.
    /// </summary>
    public string ParentPath { get; }

    public bool IsHostFolder { get; private init; }

    /// <summary>
    /// Whether <see cref="DataPath"/> has the files as containers see them. It does not if the engine mounts something
    /// there on demand, or shifts user IDs (<c>userns-remap</c>).
    /// </summary>
    public bool HasPlainData { get; private init; }

    private string MarkerPath => Path.Combine(ParentPath, MarkerName);

    private bool IsRemapped => RemappedRootRegex().IsMatch(DataPath);

    /// <returns>Null if the volume has another driver, or this process cannot see the engine's folders.</returns>
    public static VolumeFolder? Find(VolumeDetails volume) =>
        volume is { Driver: "local", Mountpoint: { Length: > 0 } path }
        && Directory.Exists(Path.GetDirectoryName(HostRoot + path))
            ? new VolumeFolder(volume.Name, HostRoot + path, Path.GetDirectoryName(HostRoot + path)!)
            {
                HasPlainData = volume.Options.Count == 0 && !RemappedRootRegex().IsMatch(path),
            }
            : null;

    /// <returns>Null unless its files can be accessed directly.</returns>
    public static VolumeFolder? FindPlain(VolumeDetails volume) =>
        Find(volume) is { HasPlainData: true } folder ? folder : null;

    /// <param name="path">A path of the node.</param>
    /// <param name="workFolder">Gets the temporary copy and the index, because the host folder's own parent is the user's.</param>
    public static VolumeFolder ForHostFolder(string name, string path, string workFolder) =>
        new(name, Locate(path), Path.Combine(workFolder, $"folder-{StableHash.ComputeSha256Hex(name)}"))
        {
            HasPlainData = true,
            IsHostFolder = true,
        };

    /// <summary>Returns where this process finds a path of the node.</summary>
    public static string Locate(string path) => HostRoot + path;

    /// <returns>The host folder for which a volume is only another name; null if there is none, or its user IDs are shifted.</returns>
    public static string? FindBoundPath(VolumeDetails volume) =>
        Find(volume) is { IsRemapped: false }
            ? new VolumeSpec(volume.Name) { Options = volume.Options }.GetBoundFolder()
            : null;

    /// <exception cref="InvalidDataException">The files of the volume cannot be accessed directly.</exception>
    public static VolumeFolder GetPlain(VolumeDetails volume) =>
        FindPlain(volume)
        ?? throw new InvalidDataException(
            $"Gantry cannot access the files of volume {volume.Name} directly: it has driver options, Docker uses userns-remap, or Docker's data directory is not visible to Gantry. Use 'gantry volume backup' and 'gantry volume restore --use' instead."
        );

    /// <exception cref="IOException">The folder does not exist.</exception>
    public FolderHandle OpenData() => FolderHandle.Open(DataPath);

    /// <returns>Null if the marker is missing or unreadable, in which case nothing is known about the copy.</returns>
    public VolumeCopy? ReadMarker()
    {
        try
        {
            return File.Exists(MarkerPath)
                ? JsonWithoutDefaults.Read<VolumeCopy>(File.ReadAllBytes(MarkerPath)) with
                {
                    Name = Name,
                }
                : null;
        }
        catch (Exception ex) when (ex is JsonException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="DurableFile.Write" path="/exception"/>
    public void WriteMarker(VolumeCopy marker) => DurableFile.Write(MarkerPath, JsonWithoutDefaults.WriteBytes(marker));

    [GeneratedRegex(@"/\d+\.\d+/volumes/[^/]+/_data$")]
    private static partial Regex RemappedRootRegex();
}
