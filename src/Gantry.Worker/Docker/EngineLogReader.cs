using System.Runtime.CompilerServices;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>
/// Reads a container's log, and adds a message wherever the engine leaves lines out without an error. For one read.
/// </summary>
/// <param name="name">The <see cref="LogLine.Task"/> of the lines.</param>
internal sealed class EngineLogReader(
    IEngine engine,
    ContainerDetails container,
    string name,
    TimeProvider time,
    Func<LogLine, ValueTask> write
)
{
    private const int MaxRecoveredLines = 1 << 16;

    /// <summary>A follower that is this late gets a new stream, because it may not be able to see the log's files.</summary>
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(2);

    /// <summary>Time goes backwards between the lines of stdout and stderr.</summary>
    private static readonly TimeSpan Overlap = TimeSpan.FromMilliseconds(10);

    private readonly RepeatedLineFilter _repeats = new();
    private DateTimeOffset? _first;
    private DateTimeOffset _newest;
    private bool _canRecover;

    /// <summary>The number of frames in the latest stream. Without a terminal, each is one record of the log file.</summary>
    private int _frames;

    /// <exception cref="EngineException">The engine cannot read the log.</exception>
    public async Task ReadAsync(TaskLogOptions options, CancellationToken ct)
    {
        var end = options.Tail == 0 ? null : await FindFirstTimeAsync(tail: 1, ct);
        _canRecover = end is not null;
        await ReportRotationAsync(options, ct);
        while (await CopyAsync(options, ct) is { } resumeAt)
        {
            options = options with { Since = resumeAt - Overlap, Tail = null };
            _repeats.Rewind();
            await ReportRotationAsync(options, ct);
        }

        // When the container exits, engine 20.10 may end a follower's stream before its last lines.
        if (options.Follow && _newest != default)
        {
            end = await FindFirstTimeAsync(tail: 1, ct) ?? end;
            options = options with { Tail = null };
        }

        if (end is not { } last)
            return;

        // Engine 20.10 gives a follower no last line without a line feed.
        if (options.Follow && !IsComplete(options, last))
            await CopyAsync(options with { Follow = false, Since = FindNextTime(options) }, ct);
        if (!IsComplete(options, last))
            await RecoverAsync(options, last, ct);
        else if (IsCountable(options))
            await ReportSkippedAsync(last, ct);
    }

    private bool IsCountable(TaskLogOptions options) =>
        options is { Follow: false, Since: null, Until: null, Tail: null }
        && container is { State.Running: false, Config.Tty: not true, HostConfig.LogConfig.Type: "json-file" };

    // Engine 20.10 skips some lines behind half a record, and goes on. Its tail counts them, and so begins too late.
    private async Task ReportSkippedAsync(DateTimeOffset end, CancellationToken ct)
    {
        if (await FindFirstTimeAsync(_frames, ct) > _first && await FindFirstTimeAsync(tail: 1, ct) == end)
            await ReportDamageAsync(end);
    }

    private ValueTask ReportDamageAsync(DateTimeOffset before) =>
        write(
            LogLine.CreateGap(
                name,
                before,
                LogLine.Damaged,
                $"Docker cannot read some lines before {before:u}. Its log file is damaged, as happens when the disk is full."
            )
        );

    private DateTimeOffset? FindNextTime(TaskLogOptions options) =>
        _newest == default || options.Since > _newest ? options.Since : _newest.AddTicks(1);

    private bool IsComplete(TaskLogOptions options, DateTimeOffset end) =>
        _newest >= end || _newest >= options.Until || end < options.Since || (options.Follow && end >= options.Until);

    /// <summary>The engine skips whole files for a follower that is two rotations behind. A new stream reads them.</summary>
    /// <returns>The time from which lines may have been skipped; null at the end of the stream.</returns>
    private async Task<DateTimeOffset?> CopyAsync(TaskLogOptions options, CancellationToken ct)
    {
        var (openedAt, rotatedAt) = (time.GetUtcNow(), LogRotationDetector.FindLastRotation(container));
        await foreach (var line in ReadLinesAsync(ToQuery(options), ct))
        {
            if (options.Follow && line.At > openedAt && MayFollowGap(line, rotatedAt))
                return new[] { FindNextTime(options), openedAt }.Max();
            _first ??= line.At;
            if (line.At > _newest)
                _newest = line.At;
            if (line.At >= options.Until)
                break;
            if (!options.Follow || _repeats.TryAdd(line))
                await write(
                    new LogLine(
                        name,
                        line.Source == OutputStreamType.StandardError ? "stderr" : "stdout",
                        line.At,
                        line.Text
                    )
                );
        }

        return null;
    }

    // A skipped file looks like a pause between two lines, so a busy log does not cost a look at its files for each.
    private bool MayFollowGap(OutputLine line, DateTime? rotatedAt) =>
        time.GetUtcNow() - line.At > MaxLag
        || (line.At - _newest > Overlap && LogRotationDetector.FindLastRotation(container) != rotatedAt);

    private async Task ReportRotationAsync(TaskLogOptions options, CancellationToken ct)
    {
        if (
            options is { Tail: not null, Since: null }
            || LogRotationDetector.FindThreshold(container) is not { } threshold
        )
            return;
        if (
            await FindFirstTimeAsync(tail: null, ct) is { } first
            && first > threshold
            && first > options.Since.GetValueOrDefault()
        )
            await write(
                LogLine.CreateGap(
                    name,
                    first,
                    LogLine.Discarded,
                    $"The log begins at {first:u}. Docker's log rotation has deleted any earlier lines. To keep more, raise max-size or max-file in logging.options."
                )
            );
    }

    // A full disk leaves half a record, at which the engine stops. Only a tail that begins behind it reaches the end.
    private async Task RecoverAsync(TaskLogOptions options, DateTimeOffset end, CancellationToken ct)
    {
        var (readable, unreadable) = (1, Math.Min(options.Tail ?? MaxRecoveredLines, MaxRecoveredLines) + 1);
        while (unreadable - readable > 1)
        {
            var tail = Math.Min(2 * readable, (readable + unreadable) / 2);
            if (await ReadLinesAsync(new(Tail: tail), ct).AnyAsync(line => line.At >= end, ct))
                readable = tail;
            else
                unreadable = tail;
        }

        var since = FindNextTime(options);
        if (await FindFirstTimeAsync(readable, ct) is { } next && next > since.GetValueOrDefault())
            await ReportDamageAsync(next);
        await CopyAsync(options with { Since = since, Tail = readable }, ct);
    }

    private async Task<DateTimeOffset?> FindFirstTimeAsync(int? tail, CancellationToken ct)
    {
        try
        {
            await using var lines = ReadLinesAsync(new(Tail: tail), ct).GetAsyncEnumerator(ct);
            return await lines.MoveNextAsync() ? lines.Current.At : null;
        }
        catch (EngineException)
        {
            // The read itself reports the error, after the lines that come before it.
            return null;
        }
    }

    private async IAsyncEnumerable<OutputLine> ReadLinesAsync(
        ContainerLogQuery query,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var frames = engine.Containers.ReadLogsAsync(container.Id, query with { Timestamps = true }, ct);
        await using var batches = LogLineAssembler
            .ReadAsync(frames, container.Config.Tty is true, ct)
            .GetAsyncEnumerator(ct);

        // One more batch follows the last frame.
        for (_frames = -1; await TryMoveNextAsync(batches); _frames++)
        {
            foreach (var line in batches.Current)
                yield return line;
        }
    }

    private async ValueTask<bool> TryMoveNextAsync(IAsyncEnumerator<IReadOnlyList<OutputLine>> batches)
    {
        try
        {
            return await batches.MoveNextAsync();
        }
        catch (EngineException ex)
            when (_canRecover && ex.Message.Contains("Error grabbing logs", StringComparison.Ordinal))
        {
            // Engine 26 reports the record that it cannot parse, where 28 just ends the stream.
            return false;
        }
    }

    // Only a follower needs the engine to stop. For others, the first line behind the range proves that none is hidden.
    private static ContainerLogQuery ToQuery(TaskLogOptions options) =>
        new(
            options.Follow,
            options.Since is { } since ? EngineTimestamp.From(since) : null,
            options is { Follow: true, Until: { } until } ? EngineTimestamp.From(until) : null,
            options.Tail
        );
}
