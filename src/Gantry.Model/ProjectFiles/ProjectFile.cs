using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.ProjectFiles;

/// <summary>A file, folder or symbolic link of a Compose project.</summary>
/// <param name="Path">Relative to the source of the mount, with slashes; empty for the source itself.</param>
public sealed record ProjectFile(string Path = "")
{
    /// <summary>The size of each chunk but the last.</summary>
    public const int ChunkBytes = 1 << 20;

    /// <summary>0755, with which the engine creates a folder that is missing.</summary>
    public const int DefaultFolderMode = 0b111_101_101;

    public bool IsFolder { get; init; }

    /// <summary>
    /// It follows the project: git tracks it or a file in it, or it was declared configuration. Other entries may be data.
    /// It does not count for the digest of the tree.
    /// </summary>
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

    /// <summary>Returns <c>a</c> for <c>a/b</c>, and an empty path for <c>a</c>.</summary>
    public static string GetParent(string path) => path[..Math.Max(path.LastIndexOf('/'), 0)];

    /// <summary>Whether the path is the folder, or lies in it.</summary>
    public static bool Contains(string folder, string path) =>
        folder.Length == 0 || $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    /// <summary>Whether a mount of this part of a volume shows the entry, or depends on it.</summary>
    public static bool IsVisible(string? subpath, string path) =>
        Contains(subpath ?? "", path) || Contains(path, subpath!);

    /// <summary>Compares everything but path, owner and mode.</summary>
    public bool HasSameContent([NotNullWhen(true)] ProjectFile? other) =>
        other is not null
        && (IsFolder, LinkTarget) == (other.IsFolder, other.LinkTarget)
        && Chunks.SequenceEqual(other.Chunks);

    public bool HasSameOwner(ProjectFile other) => (User, Group) == (other.User, other.Group);

    public bool HasSameAccess(ProjectFile other) => HasSameOwner(other) && Mode == other.Mode;

    public ProjectFile WithOwner(ProjectFile other) =>
        HasSameOwner(other) ? this : this with { User = other.User, Group = other.Group };

    public ProjectFile WithTracking(bool isTracked) =>
        IsTracked == isTracked ? this : this with { IsTracked = isTracked };

    public static string ComputeDigest(ReadOnlySpan<byte> bytes) => $"sha256:{StableHash.ComputeSha256Hex(bytes)}";
}
