using Gantry.Model.Ids;

namespace Gantry.Model.ProjectFiles;

/// <summary>Describes a deployed tree in a few bytes, so that a client can send a <see cref="TreePatch"/> for it.</summary>
/// <param name="Blocks">Its entries, in groups.</param>
public sealed record TreeOutline(string Digest, IReadOnlyList<TreeBlock> Blocks)
{
    private const int UsualBlockLength = 128;

    public static TreeOutline FromTree(string digest, ProjectTree tree) =>
        new(digest, [.. Split(tree).Select(part => part.Block)]);

    /// <summary>A block ends at a path with a certain hash, so an added or removed entry changes only one.</summary>
    public static IEnumerable<(TreeBlock Block, IReadOnlyList<ProjectFile> Files)> Split(ProjectTree tree)
    {
        List<ProjectFile> files = [];
        foreach (var (index, file) in tree.Files.Index())
        {
            files.Add(file);
            if (StableHash.Compute(file.Path) % UsualBlockLength != 0 && index < tree.Files.Count - 1)
                continue;

            yield return (new(index + 1 - files.Count, files.Count, new ProjectTree(files).ComputeDigest()), files);
            files = [];
        }
    }
}

/// <summary>Consecutive entries of a tree.</summary>
/// <param name="Start">The index of the first.</param>
/// <param name="Digest">That of a tree with only these entries.</param>
public sealed record TreeBlock(int Start, int Count, string Digest);
