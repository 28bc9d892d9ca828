using System.Runtime.CompilerServices;

namespace Gantry.Manager.State.Tables;

/// <summary>
/// A persistent, growable array with 32 branches per level. Neighbouring numbers are stored together, so changing a
/// hundred neighbours copies four branches, where an <see cref="IdTrie{TLeaf}"/> copies one for each.
/// </summary>
internal readonly struct PersistentVector<T>
    where T : class
{
    private const int BitsPerLevel = 5;
    private const int WaysPerLevel = 1 << BitsPerLevel;

    private readonly Branch? _root;
    private readonly int _levelsBelow;

    private PersistentVector(Branch root, int levelsBelow)
    {
        _root = root;
        _levelsBelow = levelsBelow;
    }

    public T? this[int number]
    {
        get
        {
            if (IsBeyond(number, _levelsBelow))
                return null;
            var branch = _root;
            for (var level = _levelsBelow; level > 0 && branch is not null; level--)
                branch = (Branch?)branch[GetChildIndex(number, level)];
            return (T?)branch?[GetChildIndex(number, 0)];
        }
    }

    /// <param name="value">The new value, or null to remove the entry.</param>
    public PersistentVector<T> With(int number, T? value, InPlaceEditToken edit)
    {
        var (root, levelsBelow) = (_root ?? new Branch(edit), _levelsBelow);
        for (; IsBeyond(number, levelsBelow); levelsBelow++)
        {
            var above = new Branch(edit);
            above[0] = root;
            root = above;
        }

        return new PersistentVector<T>(With(root, levelsBelow, number, value, edit), levelsBelow);
    }

    /// <summary>Returns the values, ordered by number.</summary>
    public IEnumerable<T> GetAll() => _root is null ? [] : Enumerate(_root, _levelsBelow);

    private static bool IsBeyond(int number, int levelsBelow) =>
        (long)number >> (BitsPerLevel * (levelsBelow + 1)) != 0;

    private static int GetChildIndex(int number, int level) => (number >> (BitsPerLevel * level)) & (WaysPerLevel - 1);

    private static Branch With(Branch branch, int level, int number, T? value, InPlaceEditToken edit)
    {
        var own = branch.ToEditable(edit);
        var childIndex = GetChildIndex(number, level);
        own[childIndex] =
            level == 0 ? value : With((Branch?)own[childIndex] ?? new Branch(edit), level - 1, number, value, edit);
        return own;
    }

    private static IEnumerable<T> Enumerate(Branch branch, int level)
    {
        for (var childIndex = 0; childIndex < WaysPerLevel; childIndex++)
        {
            if (branch[childIndex] is T value)
            {
                yield return value;
            }
            else if (branch[childIndex] is Branch below)
            {
                foreach (var found in Enumerate(below, level - 1))
                    yield return found;
            }
        }
    }

    private sealed class Branch(InPlaceEditToken owner)
    {
        private ChildArray _children;

        public ref object? this[int childIndex] => ref _children[childIndex];

        public Branch ToEditable(InPlaceEditToken edit) =>
            owner == edit ? this : new Branch(edit) { _children = _children };
    }

    // Stored inline in its branch: an array would be a second object for each.
    [InlineArray(WaysPerLevel)]
    private struct ChildArray
    {
        private object? _first;
    }
}
