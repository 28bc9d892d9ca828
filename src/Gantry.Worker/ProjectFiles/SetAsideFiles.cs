using System.Text.Json;
using Gantry.Host.Files;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.ProjectFiles;

/// <summary>A kept copy with the entries that a merge has replaced. Its methods block, and throw <see cref="IOException"/>.</summary>
internal sealed class SetAsideFiles(string name, VolumeFolder folder, bool isSingleFile) : IDisposable
{
    // The files do not show whether a folder was replaced as a whole, or only something in it.
    private readonly string _listPath = Path.Combine(folder.ParentPath, "gantry-replaced.json");

    /// <summary>The name of its volume.</summary>
    public string Name => name;

    public VolumeFiles Files { get; } = new(new ProjectVolume(folder), isSingleFile);

    /// <summary>Returns the paths that were replaced, each database before its journals.</summary>
    public List<string> ReadPaths() =>
        JsonSerializer.Deserialize(File.ReadAllBytes(_listPath), DeliveryRecordJsonContext.Default.ListString)!;

    public void WritePaths(IEnumerable<string> paths) =>
        DurableFile.Write(
            _listPath,
            JsonSerializer.SerializeToUtf8Bytes(
                [.. paths.Order(StringComparer.Ordinal)],
                DeliveryRecordJsonContext.Default.ListString
            )
        );

    public void Dispose() => Files.Dispose();
}
