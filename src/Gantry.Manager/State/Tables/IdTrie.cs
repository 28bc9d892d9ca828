using Gantry.Model.Ids;

namespace Gantry.Manager.State.Tables;

/// <summary>
/// A persistent set of leaves ordered by id, with 32 branches per level: a look-up among a million takes four or five
/// steps, and a change copies as many small arrays, fewer within one <see cref="InPlaceEditToken"/>. The
/// ImmutableSortedDictionary that it replaced takes twenty steps, with a new object at each.
/// </summary>
internal readonly struct IdTrie<TLeaf>
    where TLeaf : TrieLeaf
{
    private const int Levels = 16;

    private readonly TrieNode? _root;

    private IdTrie(TrieNode? root) => _root = root;

    public bool IsEmpty => _root is null;

    public TLeaf? Find(RandomId id) => (TLeaf?)_root?.Find(id);

    public IdTrie<TLeaf> With(TLeaf leaf, InPlaceEditToken edit) =>
        new((_root ?? TrieNode.CreateEmpty(edit)).With(leaf, 0, edit));

    public IdTrie<TLeaf> Without(RandomId id, InPlaceEditToken edit) => new(_root?.Without(id, 0, edit));

    /// <summary>Enumerates the leaves, ordered by id. The trie must not be modified under an edit meanwhile.</summary>
    public IEnumerable<TLeaf> EnumerateLeaves() => _root is null ? [] : EnumerateLeaves(_root);

    private static IEnumerable<TLeaf> EnumerateLeaves(TrieNode root)
    {
        var path = new (TrieNode Node, int Next)[Levels];
        path[0] = (root, 0);
        for (var level = 0; level >= 0; )
        {
            ref var at = ref path[level];
            if (at.Next == at.Node.Count)
            {
                level--;
                continue;
            }

            var branch = at.Node[at.Next++];
            if (branch is TrieNode node)
            {
                path[++level] = (node, 0);
            }
            else if (branch is object[] bucket)
            {
                foreach (var leaf in bucket)
                    yield return (TLeaf)leaf;
            }
            else
            {
                yield return (TLeaf)branch;
            }
        }
    }
}
