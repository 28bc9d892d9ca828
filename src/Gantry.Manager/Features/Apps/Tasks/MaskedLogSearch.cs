using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gantry.Model.Api;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>
/// Searches logs on the manager, in the text that a viewer gets. A node would match the real text, and each match would confirm a
/// guess at a part of a secret.
/// </summary>
internal sealed class MaskedLogSearch(
    Func<TaskLogMerger> createReader,
    Func<string, string> mask,
    LogSearch search,
    TimeProvider time
)
{
    private readonly Regex _pattern = search.CreateRegex();
    private readonly Dictionary<string, LogLineMatcher> _matchers = [];

    public async IAsyncEnumerable<LogLine> ReadAsync(
        TaskLogOptions options,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var now = time.GetUtcNow();
        var all = options with { Search = null, Tail = null };
        var past = FindPastAsync(
            all with
            {
                Follow = false,
                Until = options.Follow && !(options.Until < now) ? now : options.Until,
            },
            ct
        );
        await foreach (var line in options.Tail is { } count ? TakeLastAsync(past, count, ct) : past)
            yield return line;
        if (!options.Follow || options.Until < now)
            yield break;

        await foreach (
            var line in createReader()
                .ReadAsync(all with { Since = options.Since > now ? options.Since : now }, ct)
                .SelectMany(Match)
        )
            yield return line;
    }

    private static async IAsyncEnumerable<LogLine> TakeLastAsync(
        IAsyncEnumerable<LogLine> lines,
        int count,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        Dictionary<string, Queue<LogLine>> byTask = [];
        await foreach (var line in lines.WithCancellation(ct))
        {
            var last = byTask[line.Task] = byTask.GetValueOrDefault(line.Task) ?? [];
            last.Enqueue(line);
            if (last.Count > count)
                last.Dequeue();
        }

        foreach (var line in byTask.Values.SelectMany(last => last).OrderBy(line => line.At))
            yield return line;
    }

    private async IAsyncEnumerable<LogLine> FindPastAsync(
        TaskLogOptions options,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var startedAt = time.GetTimestamp();
        await foreach (var line in createReader().ReadAsync(options, ct))
        {
            if (time.GetElapsedTime(startedAt).TotalSeconds > search.TimeoutSeconds)
            {
                yield return LogLine.CreateGap(
                    line.Task,
                    line.At,
                    kind: null,
                    $"The search was stopped after {search.TimeoutSeconds} s. Later lines were not searched."
                );
                yield break;
            }

            foreach (var shown in Match(line))
                yield return shown;
        }
    }

    // The response masks the lines that are returned.
    private IEnumerable<LogLine> Match(LogLine line)
    {
        var matcher = _matchers[line.Task] = _matchers.GetValueOrDefault(line.Task)
            ?? new LogLineMatcher(_pattern, search.Context);
        return matcher.Add(line, mask(line.Text));
    }
}
