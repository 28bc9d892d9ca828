using Gantry.Model.Ids;

namespace Gantry.Manager.State.Tables;

/// <summary>An element of an <see cref="IdTrie{TLeaf}"/>.</summary>
internal abstract class TrieLeaf(RandomId id)
{
    public RandomId Id { get; } = id;
}
