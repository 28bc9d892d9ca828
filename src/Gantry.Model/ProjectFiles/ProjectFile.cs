using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.ProjectFiles;

/// <summary>A file, folder or symbolic link of a Compose project.</summary>
/// <param name="Path">Relative to the source of the mount, with slashes; empty for the source itself.</param>
public sealed record ProjectFile(string Path = "")
{
    /// <summary>The size of each chunk but the last.</summary>
    public const int ChunkBytes = 1 << 20;

    public bool IsFolder { get; init; }

    /// <summary>The text of a symbolic link; null for a file or a folder.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LinkTarget { get; init; }

    /// <summary>The permission bits, as a decimal number. Setuid is refused, and so is setgid on a file.</summary>
    public int Mode { get; init; }

    /// <summary>The ID of its owner.</summary>
    public uint User { get; init; }

    /// <summary>The ID of its group.</summary>
    public uint Group { get; init; }

    /// <summary>The digests (<c>sha256:…</c>) of a file's content, in pieces of at most 1 MiB.</summary>
    public IReadOnlyList<string> Chunks
    {
        get;
        init => field = value ?? [];
    } = [];

    public static string ComputeDigest(ReadOnlySpan<byte> bytes) => $"sha256:{StableHash.ComputeSha256Hex(bytes)}";
}
