using System.Buffers.Text;

namespace Gantry.Model.ProjectFiles;

/// <summary>A tree, given as its difference from one that the stack has deployed.</summary>
/// <param name="Base">The digest of the deployed tree.</param>
/// <param name="TrackedBits">For the whole result, as in <see cref="StoredProjectTree.TrackedBits"/>.</param>
public sealed record TreePatch(string Base, IReadOnlyList<TreePatchPart> Parts, string TrackedBits)
{
    /// <returns>Null if the tree has nothing in common with the deployed ones.</returns>
    public static TreePatch? Create(ProjectTree tree, IReadOnlyList<TreeOutline> deployed)
    {
        if (deployed.Count == 0)
            return null;

        var blocks = TreeOutline.Split(tree).ToList();
        var digests = blocks.Select(part => part.Block.Digest).ToHashSet();
        var closest = deployed.MaxBy(outline => outline.Blocks.Count(block => digests.Contains(block.Digest)))!;
        var known = closest.Blocks.ToDictionary(block => block.Digest);
        var parts = blocks.ConvertAll(part =>
            known.GetValueOrDefault(part.Block.Digest) is { } same
                ? new TreePatchPart(same.Start, same.Count, [])
                : new TreePatchPart(0, 0, part.Files)
        );
        return parts.Exists(part => part.Count > 0)
            ? new(closest.Digest, parts, StoredProjectTree.EncodeTracked(tree))
            : null;
    }

    /// <returns>Null if the patch does not fit that tree.</returns>
    public ProjectTree? ApplyTo(ProjectTree deployed)
    {
        List<ProjectFile> files = [];
        foreach (var part in Parts)
        {
            var fits =
                part is { Start: >= 0, Count: >= 0 }
                && (long)part.Start + part.Count <= deployed.Files.Count
                && files.Count + part.Count <= ProjectTree.MaxFiles
                && !part.Files.Contains(null);
            if (!fits)
                return null;
            files.AddRange(deployed.Files.Skip(part.Start).Take(part.Count).Concat(part.Files));
        }

        var hasAllBits = Base64.IsValid(TrackedBits, out var bytes) && bytes * 8L >= files.Count;
        return hasAllBits ? new ProjectTree(files).MarkTracked(TrackedBits) : null;
    }
}

/// <summary>A range of the deployed tree's entries, followed by new ones.</summary>
public sealed record TreePatchPart(int Start, int Count, IReadOnlyList<ProjectFile> Files);
