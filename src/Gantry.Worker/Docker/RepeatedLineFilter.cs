namespace Gantry.Worker.Docker;

/// <summary>
/// Drops the lines that a followed log repeats: engine 20.10 does so after a rotation, and a new stream overlaps the old
/// one. An earlier time alone proves nothing, because the clock can be set back.
/// </summary>
internal sealed class RepeatedLineFilter
{
    private const int MaxLines = 10_000;

    private readonly HashSet<(long Ticks, int Hash)> _known = [];
    private readonly Queue<(long Ticks, int Hash)> _order = [];
    private long? _previousTicks;

    /// <summary>Expects a new stream, which may begin with the last line of the old one.</summary>
    public void Rewind() => _previousTicks = null;

    /// <returns>False for a repeated line.</returns>
    public bool TryAdd(OutputLine line)
    {
        var key = (Ticks: line.At.UtcTicks, HashCode.Combine(line.Source, line.Text));
        var isUnknown = _known.Add(key);
        if (isUnknown)
            _order.Enqueue(key);
        if (_order.Count > MaxLines)
            _known.Remove(_order.Dequeue());

        // With a coarse clock, a program can write the same line twice at one time.
        var isNew = isUnknown || key.Ticks == _previousTicks;
        _previousTicks = isNew ? key.Ticks : null;
        return isNew;
    }
}
