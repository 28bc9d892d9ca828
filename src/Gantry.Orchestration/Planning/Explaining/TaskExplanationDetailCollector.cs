using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Explaining;

/// <summary>The numbers behind an explanation. Pure.</summary>
internal static class TaskExplanationDetailCollector
{
    public const string LastExit = "last exit";
    public const string EngineWarning = "engine warning";

    private const int MaxOutputLength = 1_000;

    public static IReadOnlyList<ExplanationDetail> Collect(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        var ended = task.HasEnded ? task : state.FindPredecessor(task);
        (string Name, string? Value)[] details =
        [
            ("node", task.NodeId is { } id ? state.Find(id)?.Name ?? id.ToString() : null),
            ("image", state.FindRevision(task.ServiceId, task.Revision)?.Container.Image),
            .. state.IsUnknown(task) ? [] : DescribeTimes(task, now),
            .. ended is null ? [] : DescribeTermination(ended, now),
            .. state.IsUnknown(task) ? [] : DescribeHealth(task, ended),
            .. task.Observed.EngineWarnings.Select(w => (EngineWarning, (string?)w)),
        ];
        return
        [
            .. details.Where(f => f.Value is { Length: > 0 }).Select(f => new ExplanationDetail(f.Name, f.Value ?? "")),
        ];
    }

    private static IEnumerable<(string, string?)> DescribeTimes(ServiceTask task, DateTimeOffset now)
    {
        if (task is { HasEnded: false, Observed: { PullingSince: { } startedAt, At: var lastContact } })
        {
            yield return ("pull", $"for {FormatDuration(now - startedAt)}, since {startedAt:yyyy-MM-ddTHH:mm:ssZ}");
            yield return ("last progress", $"{FormatDuration(now - lastContact)} ago: {task.Observed.Message}");
        }

        if (task is { IsInService: true, InServiceSince: { } since })
            yield return ("ready", $"for {FormatDuration(now - since)}");
        if (task.Observed.LocalRestarts is { } local)
            yield return ("restarts in place", $"{local.Count}");
        if (task.RestartsInARow > 0)
            yield return ("restarts in a row", $"{task.RestartsInARow}");
        if (task.NotBefore is { } due && due > now)
            yield return ("not before", $"{due:yyyy-MM-ddTHH:mm:ssZ}");
    }

    private static IEnumerable<(string, string?)> DescribeTermination(ServiceTask ended, DateTimeOffset now)
    {
        yield return (LastExit, FormatExit(ended, now));
        if (ended.Observed.OomKilled)
            yield return ("out of memory", "yes");
    }

    private static IEnumerable<(string, string?)> DescribeHealth(ServiceTask task, ServiceTask? ended)
    {
        if (task.Observed.Health != TaskHealth.None)
            yield return ("health", task.Observed.Health.ToString().ToLowerInvariant());
        yield return ("health output", Truncate(task.Observed.HealthOutput ?? ended?.Observed.HealthOutput));
    }

    private static string FormatExit(ServiceTask ended, DateTimeOffset now)
    {
        var code = ended.Observed.ExitCode is { } exit ? $"code {exit}" : ended.State.ToDisplayString();
        var ago = ended.EndedAt is { } timestamp ? $", {FormatDuration(now - timestamp)} ago" : "";
        return $"{code}{ago}: {ended.Observed.Reason}";
    }

    private static string FormatDuration(TimeSpan span) =>
        span switch
        {
            { TotalSeconds: < 90 } => $"{Math.Max(0, span.TotalSeconds):0} s",
            { TotalMinutes: < 90 } => $"{span.TotalMinutes:0} min",
            { TotalHours: < 36 } => $"{span.TotalHours:0} h",
            _ => $"{span.TotalDays:0} days",
        };

    private static string? Truncate(string? text) =>
        text is { Length: > MaxOutputLength } ? text[..MaxOutputLength] + "…" : text?.Trim();
}
