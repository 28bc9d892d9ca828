using System.Collections.Immutable;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>Items that are derived from each stack, and derived again only when that stack changes. Immutable.</summary>
internal sealed class StackItems<T>
{
    public static readonly StackItems<T> None = new(
        ImmutableSortedDictionary.Create<string, List<T>>(StringComparer.Ordinal)
    );

    private readonly ImmutableSortedDictionary<string, List<T>> _byStack;

    private StackItems(ImmutableSortedDictionary<string, List<T>> byStack) => _byStack = byStack;

    /// <summary>The items of all stacks, in the order of the stacks' names.</summary>
    public IEnumerable<T> All => _byStack.Values.SelectMany(items => items);

    public IReadOnlyList<T> GetItems(string stack) => _byStack.GetValueOrDefault(stack) ?? [];

    /// <param name="derive">Returns the items of a stack, which may no longer exist.</param>
    /// <returns>The same object if all items are equal to those before.</returns>
    public StackItems<T> Update(SnapshotChanges changes, Func<Snapshot, string, IEnumerable<T>> derive)
    {
        var byStack = _byStack;
        foreach (var stack in changes.Stacks)
        {
            var items = derive(changes.After, stack).ToList();
            if (!items.SequenceEqual(GetItems(stack)))
                byStack = items.Count == 0 ? byStack.Remove(stack) : byStack.SetItem(stack, items);
        }

        return byStack == _byStack ? this : new StackItems<T>(byStack);
    }
}
