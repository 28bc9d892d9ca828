using System.Runtime.CompilerServices;
using Gantry.Model.Ids;

namespace Gantry.Manager.State.Tables;

/// <summary>
/// A few leaves whose ids share a prefix, ordered by id. Only an array, where a <see cref="TrieNode"/> is two objects:
/// the last level of a full trie consists of buckets, and every change copies one.
/// </summary>
internal static class TrieCollisionNode
{
    // Searched linearly: with more leaves a look-up would be slower than with another level.
    private const int MaxLeaves = 8;

    public static object[] Create(TrieLeaf one, TrieLeaf other) =>
        one.Id.CompareTo(other.Id) < 0 ? [one, other] : [other, one];

    public static TrieLeaf? Find(object[] bucket, RandomId id)
    {
        var position = FindPosition(bucket, id);
        return position >= 0 ? GetLeaf(bucket, position) : null;
    }

    /// <returns>Null when the bucket is full.</returns>
    public static object[]? With(object[] bucket, TrieLeaf leaf)
    {
        var position = FindPosition(bucket, leaf.Id);
        if (position >= 0)
            return [.. bucket.AsSpan(0, position), leaf, .. bucket.AsSpan(position + 1)];
        return bucket.Length < MaxLeaves ? [.. bucket.AsSpan(0, ~position), leaf, .. bucket.AsSpan(~position)] : null;
    }

    /// <returns>The remaining leaf itself when only one is left; the same bucket when there is no such leaf.</returns>
    public static object Without(object[] bucket, RandomId id)
    {
        var position = FindPosition(bucket, id);
        if (position < 0)
            return bucket;
        return bucket.Length == 2
            ? bucket[1 - position]
            : (object[])[.. bucket.AsSpan(0, position), .. bucket.AsSpan(position + 1)];
    }

    // Buckets only ever contain leaves, and this is called for every leaf that a search passes.
    private static TrieLeaf GetLeaf(object[] bucket, int position) => Unsafe.As<TrieLeaf>(bucket[position]);

    /// <returns>The index, or its bitwise complement where the leaf would be inserted.</returns>
    private static int FindPosition(object[] bucket, RandomId id)
    {
        for (var i = 0; i < bucket.Length; i++)
        {
            var order = GetLeaf(bucket, i).Id.CompareTo(id);
            if (order >= 0)
                return order == 0 ? i : ~i;
        }

        return ~bucket.Length;
    }
}
