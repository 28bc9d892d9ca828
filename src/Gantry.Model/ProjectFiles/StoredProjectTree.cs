namespace Gantry.Model.ProjectFiles;

/// <summary>Says which blobs hold a <see cref="ProjectTree"/>. It is kept while a revision of its stack mounts the tree.</summary>
/// <param name="Digest">Of the blob that has the tree itself.</param>
/// <param name="Packs">The digests of the blobs that have its chunks.</param>
public sealed record StoredProjectTree(string Stack, string Digest, IReadOnlyList<string> Packs)
{
    public static string FormatName(string stack, string digest) => $"{stack}@{digest}";

    public IEnumerable<string> GetBlobs() => Packs.Prepend(Digest);
}
