using System.Text.RegularExpressions;
using Gantry.Model.Api;
using Gantry.Model.Tasks;

namespace Gantry.Worker.ContainerLogs;

/// <summary>Reads or searches kept logs for one request, and merges them by time.</summary>
/// <param name="node">The name of this node.</param>
internal sealed class KeptLogReader(KeptLogStore store, string node, TaskLogOptions options)
{
    private readonly Regex? _pattern = options.Search?.CreateRegex();

    public IEnumerable<LogLine> Read(IEnumerable<KeptLog> logs, CancellationToken ct)
    {
        // A week has thousands of runs of a job. Without a start time, the containers of a replica share one tail.
        var selected = logs.Where(IsInRange)
            .GroupBy(log => options.Since is null ? log.Owner.GetTaskName(node) : log.RelativePath)
            .SelectMany(replica => SelectTail(replica, ct))
            .ToLookup(part => part.Log.Bytes > 0);
        return selected[false]
            .GroupBy(part => $"{part.Log.Owner.Stack}_{part.Log.Owner.Service}", part => part.Log)
            .Select(DescribeDropped)
            .OrderBy(line => line.At)
            .Concat(Merge(selected[true], ct));
    }

    private bool IsInRange(KeptLog log) => !(log.Last < options.Since || log.First >= options.Until);

    // A message stands at the end of its gap, which may begin within the range.
    private bool IsInRange(LogLine line) =>
        !(line.At < options.Since || (line.At >= options.Until && line.Stream != LogLine.OwnStream));

    private LogLine DescribeDropped(IGrouping<string, KeptLog> logs) =>
        LogLine.CreateGap(
            logs.Key,
            logs.Min(log => log.First),
            logs.Any(log => log.Lines == 0) ? LogLine.Damaged : LogLine.Discarded,
            $"Node {node} had no space for, or could not save, the logs of removed containers from {logs.Min(log => log.First):u} to {logs.Max(log => log.Last):u}. Check its disk, --keep-logs-size and --keep-logs-service-size."
        );

    // Counting first reads a file twice, but holds no lines in memory.
    private IEnumerable<Part> SelectTail(IEnumerable<KeptLog> logs, CancellationToken ct)
    {
        var wanted = options.Tail;
        foreach (var log in logs.OrderByDescending(log => log.Last).TakeWhile(_ => wanted is null or > 0))
        {
            if (wanted is null || log.Bytes == 0)
            {
                yield return new Part(log, Skipped: 0);
            }
            else if (ReadLines(log, ct).Count() is > 0 and var count)
            {
                yield return new Part(log, Math.Max(0, count - wanted.Value));
                wanted -= count;
            }
        }
    }

    // A file is opened when the time of its first line is reached, so few are open at once.
    private IEnumerable<LogLine> Merge(IEnumerable<Part> parts, CancellationToken ct)
    {
        var next = new PriorityQueue<(IEnumerator<LogLine> Lines, bool IsOpen), DateTimeOffset>();
        foreach (var (log, skipped) in parts)
            next.Enqueue((ReadLines(log, ct).Skip(skipped).GetEnumerator(), false), log.First);
        try
        {
            while (next.TryPeek(out var source, out _))
            {
                if (source.IsOpen)
                    yield return source.Lines.Current;
                if (source.Lines.MoveNext())
                    next.DequeueEnqueue((source.Lines, true), source.Lines.Current.At);
                else
                    next.Dequeue().Lines.Dispose();
            }
        }
        finally
        {
            while (next.TryDequeue(out var source, out _))
                source.Lines.Dispose();
        }
    }

    private IEnumerable<LogLine> ReadLines(KeptLog log, CancellationToken ct)
    {
        var matcher = new LogLineMatcher(_pattern, options.Search?.Context ?? 0);
        foreach (var line in KeptLogFile.Read(store.GetPath(log), log, node))
        {
            ct.ThrowIfCancellationRequested();
            foreach (var shown in IsInRange(line) ? matcher.Add(line) : [])
                yield return shown;
        }
    }

    private sealed record Part(KeptLog Log, int Skipped);
}
