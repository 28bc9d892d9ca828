using Gantry.Model.Tasks;

namespace Gantry.Model.Api;

/// <summary>How far the output of one task was read, so that a new stream continues there.</summary>
/// <param name="tail">The number of most recent lines to request until the first line has been read.</param>
public sealed class LogPosition(int? tail = null)
{
    private DateTimeOffset? _newest;
    private int _linesThen;
    private DateTimeOffset? _from;
    private int _repeated;
    private string? _problem;

    /// <summary>
    /// Timestamp of when the task's worker last answered; null until it does while the output is followed.
    /// </summary>
    public long? ReadableAt { get; set; }

    /// <summary>
    /// Begins another stream. The engine's "since" is inclusive, so it repeats the lines of that time.
    /// </summary>
    public TaskLogOptions Resume(TaskLogOptions options)
    {
        Rewind();
        return _newest is null ? options with { Tail = tail } : options with { Since = _newest, Tail = null };
    }

    /// <summary>Expects a stream that may repeat any of the lines read so far.</summary>
    public void Rewind() => (_from, _repeated) = (_newest, _linesThen);

    /// <returns>False for a line that was read before, and for a problem that is already reported.</returns>
    public bool IsNew(LogLine line)
    {
        var known = _problem;
        _problem = line.Stream == LogLine.OwnStream ? line.Text : null;
        if (_problem is not null)
            return _problem != known;

        if (line.At < _from || (line.At == _from && _repeated-- > 0))
            return false;
        if (_newest is null || line.At > _newest)
            (_newest, _linesThen) = (line.At, 0);
        if (line.At == _newest)
            _linesThen++;
        return true;
    }
}
