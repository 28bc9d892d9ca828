namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// A ring of keys that finds the least key in log n steps, and among equal keys the first one clockwise from a
/// position. A tournament tree: each inner node holds the lesser of its two children.
/// </summary>
internal sealed class TournamentTree
{
    /// <summary>The key of a position that must not be chosen.</summary>
    public const ulong None = ulong.MaxValue;

    private ulong[] _minKeys = [None, None];
    private int _leaves = 1;

    public ulong Least => _minKeys[1];

    public ulong this[int position] => _minKeys[_leaves + position];

    /// <summary>
    /// Clears the tree. Follow with <see cref="SetLeaf"/> for the positions that have a key, then <see cref="Build"/>.
    /// </summary>
    public void Reset(int count)
    {
        _leaves = 1;
        while (_leaves < count)
            _leaves *= 2;
        if (_minKeys.Length < 2 * _leaves)
            _minKeys = new ulong[2 * _leaves];
        Array.Fill(_minKeys, None, 0, 2 * _leaves);
    }

    public void SetLeaf(int position, ulong key) => _minKeys[_leaves + position] = key;

    public void Build()
    {
        for (var i = _leaves - 1; i > 0; i--)
            _minKeys[i] = Math.Min(_minKeys[2 * i], _minKeys[(2 * i) + 1]);
    }

    public void Update(int position, ulong key)
    {
        var minKeys = _minKeys;
        var i = _leaves + position;
        minKeys[i] = key;
        while (i > 1)
        {
            key = Math.Min(key, minKeys[i ^ 1]);
            i >>= 1;
            if (minKeys[i] == key)
                return;
            minKeys[i] = key;
        }
    }

    /// <returns>The first position clockwise from <paramref name="start"/> that has the least key.</returns>
    public int FindFirstMin(int start)
    {
        var position = FindNextMin(start);
        return position >= 0 ? position : FindNextMin(0);
    }

    private int FindNextMin(int position)
    {
        var minKeys = _minKeys;
        var key = minKeys[1];
        var i = _leaves + position;
        while (minKeys[i] != key)
        {
            // Go up while there is nothing to the right, then one step to the right.
            while ((i & 1) == 1)
            {
                i >>= 1;
                if (i <= 1)
                    return -1;
            }

            i++;
        }

        while (i < _leaves)
        {
            i *= 2;
            if (minKeys[i] != key)
                i++;
        }

        return i - _leaves;
    }
}
