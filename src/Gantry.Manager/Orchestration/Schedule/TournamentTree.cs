namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// A ring of keys that finds the least key in log n steps, and among equal keys the first one clockwise from a
/// position. A tournament tree: each inner node holds the lesser of its two children.
/// </summary>
internal sealed class TournamentTree
{
    /// <summary>The key of a position that must not be chosen.</summary>
    public const ulong None = ulong.MaxValue;

    private ulong[] _least = [None, None];
    private int _leaves = 1;

    public ulong Least => _least[1];

    public ulong this[int place] => _least[_leaves + place];

    /// <summary>Clears the tree. Follow with <see cref="SetLeaf"/> for the positions that have a key, then <see cref="Build"/>.</summary>
    public void Reset(int count)
    {
        _leaves = 1;
        while (_leaves < count)
            _leaves *= 2;
        if (_least.Length < 2 * _leaves)
            _least = new ulong[2 * _leaves];
        Array.Fill(_least, None, 0, 2 * _leaves);
    }

    public void SetLeaf(int place, ulong key) => _least[_leaves + place] = key;

    public void Build()
    {
        for (var i = _leaves - 1; i > 0; i--)
            _least[i] = Math.Min(_least[2 * i], _least[(2 * i) + 1]);
    }

    public void Update(int place, ulong key)
    {
        var least = _least;
        var i = _leaves + place;
        least[i] = key;
        while (i > 1)
        {
            key = Math.Min(key, least[i ^ 1]);
            i >>= 1;
            if (least[i] == key)
                return;
            least[i] = key;
        }
    }

    /// <returns>The first position clockwise from <paramref name="start"/> that has the least key.</returns>
    public int FindFirstMin(int start)
    {
        var place = FindNextMin(start);
        return place >= 0 ? place : FindNextMin(0);
    }

    private int FindNextMin(int place)
    {
        var least = _least;
        var key = least[1];
        var i = _leaves + place;
        while (least[i] != key)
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
            if (least[i] != key)
                i++;
        }

        return i - _leaves;
    }
}
