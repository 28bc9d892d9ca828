using System.Collections;
using System.Text.Json;
using Gantry.Model.Images;

namespace Gantry.Model.ProjectFiles;

/// <summary>One version of a mounted file or folder. It has no times, so that every checkout gives the same tree.</summary>
/// <param name="Files">The source itself, and then its entries. A folder comes before what is in it.</param>
public sealed record ProjectTree(IReadOnlyList<ProjectFile> Files)
{
    /// <summary>For all trees of a deploy, so that they fit into its request.</summary>
    public const int MaxFiles = 50_000;

    private const int FileModeBits = 0b001_111_111_111;
    private const int FolderModeBits = 0b011_111_111_111;

    /// <exception cref="InvalidDataException">The tree is invalid.</exception>
    public static ProjectTree FromBytes(byte[] json) => Read(new MemoryStream(json));

    /// <inheritdoc cref="FromBytes"/>
    public static ProjectTree Read(Stream json)
    {
        var tree = JsonSerializer.Deserialize(json, ProjectTreeJsonContext.Default.ProjectTree) ?? new([]);
        return tree.Validate() is { } problem ? throw new InvalidDataException(problem) : tree;
    }

    public byte[] ToBytes() => MarkTracked(_ => false).ToBytesWithTracking();

    public byte[] ToBytesWithTracking() =>
        JsonSerializer.SerializeToUtf8Bytes(this, ProjectTreeJsonContext.Default.ProjectTree);

    public string ComputeDigest() => ProjectFile.ComputeDigest(ToBytes());

    /// <summary>Returns the tree with <see cref="ProjectFile.IsTracked"/> set for these paths only.</summary>
    public ProjectTree MarkTracked(Func<string, bool> isTracked) =>
        new([.. Files.Select(file => file.WithTracking(isTracked(file.Path)))]);

    /// <param name="bits">See <see cref="StoredProjectTree.TrackedBits"/>.</param>
    public ProjectTree MarkTracked(string bits)
    {
        var isTracked = new BitArray(Convert.FromBase64String(bits));
        return new([.. Files.Select((file, index) => file.WithTracking(isTracked[index]))]);
    }

    public IEnumerable<string> GetChunks() => Files.SelectMany(file => file.Chunks).Distinct();

    /// <returns>Why a node must not write these files; null if it may.</returns>
    public string? Validate()
    {
        // The engine would follow a link at the top, on the node.
        if (Files is not [{ Path: "", LinkTarget: null }, ..] || Files.Any(file => file is null))
            return "The first entry must be the mounted file or folder.";

        var isFolder = new Dictionary<string, bool>();
        foreach (var file in Files)
        {
            if (
                (isFolder.Count > 0 && !IsInKnownFolder(file.Path, isFolder))
                || !isFolder.TryAdd(file.Path, file.IsFolder)
            )
                return $"'{file.Path}' is not a new name in one of the folders before it.";
            if ((file.Mode & ~(file.IsFolder ? FolderModeBits : FileModeBits)) != 0)
                return $"{(file.Path.Length == 0 ? "It" : file.Path)} has the setuid or setgid bit. Remove the bit, or put the file into the image.";
            if (!HasValidContent(file))
                return $"'{file.Path}' must be a folder, a link, or a file with SHA-256 digests.";
        }

        return null;
    }

    /// <returns>The paths that differ, each with <c>+</c>, <c>~</c> or <c>-</c>.</returns>
    public IEnumerable<(char Sign, string Path)> Diff(ProjectTree previous)
    {
        var before = previous.Files.ToDictionary(file => file.Path);
        foreach (var file in Files)
        {
            if (!before.Remove(file.Path, out var old))
                yield return ('+', file.Path);
            else if (!file.HasSameContent(old) || !file.HasSameAccess(old))
                yield return ('~', file.Path);
        }

        foreach (var path in before.Keys)
            yield return ('-', path);
    }

    private static bool IsInKnownFolder(string path, Dictionary<string, bool> isFolder)
    {
        var slash = path.LastIndexOf('/');
        var parent = path.AsSpan(0, Math.Max(slash, 0));
        var name = path.AsSpan(slash + 1);
        return slash != 0
            && name is not ("" or "." or "..")
            && !name.Contains('\0')
            && isFolder.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(parent, out var isKnown)
            && isKnown;
    }

    private static bool HasValidContent(ProjectFile file) =>
        file switch
        {
            { IsFolder: true } => file is { LinkTarget: null, Chunks: [] },
            { LinkTarget: { } target } => target.Length > 0 && !target.Contains('\0') && file.Chunks.Count == 0,
            _ => file.Chunks.All(chunk => ClusterRegistry.IsDigest(chunk ?? "")),
        };
}
