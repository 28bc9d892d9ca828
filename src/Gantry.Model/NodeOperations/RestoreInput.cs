using System.Text.Json.Serialization;

namespace Gantry.Model.NodeOperations;

/// <summary>What a restore writes where.</summary>
/// <param name="Backup">The ID of the backup.</param>
/// <param name="Snapshots">The ID of the snapshot for each of the volumes.</param>
/// <param name="Path">The only file or folder to restore; null for the whole volumes.</param>
public sealed record RestoreInput(
    string Backup,
    IReadOnlyList<string> Snapshots,
    IReadOnlyList<string> Volumes,
    string? Path = null
)
{
    /// <summary>An attempt has put the files in place.</summary>
    public bool IsInstalled { get; init; }

    /// <summary>The secrets that get the value of another once the data is in place: by name, the name of that other. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? CopiedSecrets { get; init; }
}
