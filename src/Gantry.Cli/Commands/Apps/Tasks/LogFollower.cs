using System.Globalization;
using System.Runtime.CompilerServices;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Wire;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary>Follows the logs of a service or task. If the stream breaks, it continues without repeating lines.</summary>
internal sealed class LogFollower(ApiClient api, LogQuery query, TimeProvider time)
{
    // Lines of different nodes arrive out of order, and their clocks differ.
    private static readonly TimeSpan Overlap = TimeSpan.FromMinutes(1);

    private readonly ReconnectBackoff _backoff = new(time);
    private readonly Dictionary<string, LogPosition> _positions = [];
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();
    private (DateTimeOffset First, DateTimeOffset Last)? _received;

    /// <exception cref="CliException">The server returned an error, or could not be reached for a minute.</exception>
    public async IAsyncEnumerable<LogLine> ReadAsync(
        ApiRequest<LogLine> request,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        for (var next = query; ; next = Resume())
        {
            await using var lines = api.ReadLinesAsync(next.AddTo(request), LogLineFormat.Read, ct)
                .GetAsyncEnumerator(ct);
            while (await TryMoveNextAsync(lines) is { } hasLine)
            {
                if (!hasLine)
                    yield break;
                if (Accept(lines.Current))
                    yield return lines.Current;
            }

            await _backoff.WaitAsync(ct);
        }
    }

    /// <returns>Null if the stream broke and should be opened again.</returns>
    private async ValueTask<bool?> TryMoveNextAsync(IAsyncEnumerator<LogLine> lines)
    {
        try
        {
            return await lines.MoveNextAsync();
        }
        catch (CliException ex)
            when ((ex.ExitCode == ExitCode.Unreachable || ex.Code == "worker_unreachable")
                && _backoff.RecordFailure(wasOpen: ex.InnerException is IOException)
            )
        {
            return null;
        }
    }

    private bool Accept(LogLine line)
    {
        if (!_positions.TryGetValue(line.Task, out var position))
            _positions[line.Task] = position = new LogPosition();
        if (!position.IsNew(line))
            return false;
        _backoff.Reset();
        if (line.Stream != LogLine.OwnStream)
            _received = (_received?.First ?? line.At, line.At);
        return true;
    }

    private LogQuery Resume()
    {
        foreach (var position in _positions.Values)
            position.Rewind();
        if (_received is var (first, last))
            return ResumeAt(last - Overlap > first ? last - Overlap : first);
        return query.Tail == "0" ? ResumeAt(_startedAt) : query;
    }

    private LogQuery ResumeAt(DateTimeOffset since) =>
        query with
        {
            Since = since.UtcDateTime.ToString("O", CultureInfo.InvariantCulture),
            Tail = null,
        };
}
