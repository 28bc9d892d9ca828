using System.Numerics;
using Gantry.Model.Ids;

namespace Gantry.Manager.State.Tables;

/// <summary>
/// One level of an <see cref="IdTrie{TLeaf}"/>: up to 32 branches, of which only those in use take space. A branch is a
/// leaf if only one id has its prefix, a bucket (an array, see <see cref="TrieCollisionNode"/>) if a few share it, and
/// a child node if many do.
/// </summary>
internal sealed class TrieNode(InPlaceEditToken owner, uint used, object[] branches)
{
    private const int BitsPerLevel = 5;
    private const int LevelsInHighBits = 12;

    private uint _used = used;
    private object[] _branches = branches;

    public int Count => _branches.Length;

    public object this[int position] => _branches[position];

    public static TrieNode CreateEmpty(InPlaceEditToken owner) => new(owner, 0, []);

    public TrieLeaf? Find(RandomId id)
    {
        var node = this;
        for (var level = 0; ; level++)
        {
            var bit = GetBit(id, level);
            if ((node._used & bit) == 0)
                return null;

            switch (node._branches[node.GetPosition(bit)])
            {
                case TrieNode next:
                    node = next;
                    break;
                case object[] bucket:
                    return TrieCollisionNode.Find(bucket, id);
                case TrieLeaf leaf:
                    return leaf.Id == id ? leaf : null;
            }
        }
    }

    public TrieNode With(TrieLeaf leaf, int level, InPlaceEditToken edit)
    {
        var bit = GetBit(leaf.Id, level);
        var position = GetPosition(bit);
        if ((_used & bit) == 0)
            return WithBranches(
                edit,
                _used | bit,
                [.. _branches.AsSpan(0, position), leaf, .. _branches.AsSpan(position)]
            );

        var branch = _branches[position];
        var changed = branch switch
        {
            TrieNode node => node.With(leaf, level + 1, edit),
            object[] bucket => TrieCollisionNode.With(bucket, leaf)
                ?? (object)FromBucket(bucket, level + 1, edit).With(leaf, level + 1, edit),
            TrieLeaf other when other.Id != leaf.Id => TrieCollisionNode.Create(other, leaf),
            _ => (object)leaf,
        };
        return ReplaceBranch(position, changed, edit);
    }

    /// <returns>Null when nothing is left.</returns>
    public TrieNode? Without(RandomId id, int level, InPlaceEditToken edit)
    {
        var bit = GetBit(id, level);
        if ((_used & bit) == 0)
            return this;

        var position = GetPosition(bit);
        var rest = _branches[position] switch
        {
            // A single remaining leaf moves up: a store that shrank is as flat as one that never grew.
            TrieNode node when node.Without(id, level + 1, edit) is { } remaining => remaining.Count == 1
            && remaining[0] is not TrieNode
                ? remaining[0]
                : remaining,
            object[] bucket => TrieCollisionNode.Without(bucket, id),
            TrieLeaf other when other.Id != id => other,
            _ => null,
        };
        return rest is null ? WithoutBranch(bit, position, edit) : ReplaceBranch(position, rest, edit);
    }

    private static TrieNode FromBucket(object[] bucket, int level, InPlaceEditToken edit)
    {
        var node = CreateEmpty(edit);
        foreach (var leaf in bucket)
            node = node.With((TrieLeaf)leaf, level, edit);
        return node;
    }

    // Ids are random: their top bits are evenly distributed, and branching on them first keeps the ids sorted.
    private static uint GetBit(RandomId id, int level) =>
        level < LevelsInHighBits
            ? 1u << (int)((id.High >> (64 - (BitsPerLevel * (level + 1)))) & 31)
            : 1u << (int)(((((UInt128)id.High << 16) | id.Low) >> (80 - (BitsPerLevel * (level + 1)))) & 31);

    private int GetPosition(uint bit) => BitOperations.PopCount(_used & (bit - 1));

    private TrieNode? WithoutBranch(uint bit, int position, InPlaceEditToken edit) =>
        Count == 1
            ? null
            : WithBranches(edit, _used & ~bit, [.. _branches.AsSpan(0, position), .. _branches.AsSpan(position + 1)]);

    private TrieNode ReplaceBranch(int position, object branch, InPlaceEditToken edit)
    {
        if (ReferenceEquals(_branches[position], branch))
            return this;
        if (owner != edit)
            return new TrieNode(
                edit,
                _used,
                [.. _branches.AsSpan(0, position), branch, .. _branches.AsSpan(position + 1)]
            );

        _branches[position] = branch;
        return this;
    }

    private TrieNode WithBranches(InPlaceEditToken edit, uint used, object[] branches)
    {
        if (owner != edit)
            return new TrieNode(edit, used, branches);

        _used = used;
        _branches = branches;
        return this;
    }
}
