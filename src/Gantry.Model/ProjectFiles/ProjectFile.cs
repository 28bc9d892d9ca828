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

    /// <summary>Git tracks it, or a file in it. Other entries may be data. It does not count for the digest of the tree.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTracked { get; init; }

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

    /// <summary>Returns <c>a/b</c> and <c>a</c> for <c>a/b</c>.</summary>
    public static IEnumerable<string> GetSelfAndFolders(string path)
    {
        for (var end = path.Length; end > 0; end = path.LastIndexOf('/', end - 1))
            yield return path[..end];
    }

    public static string ComputeDigest(ReadOnlySpan<byte> bytes) => $"sha256:{StableHash.ComputeSha256Hex(bytes)}";
}
