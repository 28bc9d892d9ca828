using System.Collections;

namespace Gantry.Model.ProjectFiles;

/// <summary>Says which blobs hold a <see cref="ProjectTree"/>. It is kept while a revision of its stack mounts the tree.</summary>
/// <param name="Digest">Of the blob that has the tree itself.</param>
/// <param name="Packs">The digests of the blobs that have its chunks.</param>
public sealed record StoredProjectTree(string Stack, string Digest, IReadOnlyList<string> Packs)
{
    /// <summary>The <see cref="ProjectFile.IsTracked"/> of each entry at its last deploy, as bits in Base64. Null: none is set.</summary>
    public string? TrackedBits { get; init; }

    /// <summary>The volume that it was last sent for, if any. It also stays while that exists and no revision mounts it.</summary>
    public string? Volume { get; init; }

    public static string EncodeTracked(ProjectTree tree)
    {
        var bytes = new byte[(tree.Files.Count + 7) / 8];
        new BitArray(tree.Files.Select(file => file.IsTracked).ToArray()).CopyTo(bytes, 0);
        return Convert.ToBase64String(bytes);
    }

    public static string FormatName(string stack, string digest) => $"{stack}@{digest}";

    public IEnumerable<string> GetBlobs() => Packs.Prepend(Digest);

    /// <summary>Adds <see cref="TrackedBits"/> to the tree that was read from the blob.</summary>
    public ProjectTree MarkTracked(ProjectTree tree) => TrackedBits is null ? tree : tree.MarkTracked(TrackedBits);
}
