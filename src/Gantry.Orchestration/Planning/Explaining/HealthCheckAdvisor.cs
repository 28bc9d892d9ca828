using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Explaining;

/// <summary>
/// Suggests the most likely fix for a task whose health check fails: the check itself, or its timing. Pure.
/// </summary>
internal static class HealthCheckAdvisor
{
    public static string Suggest(Snapshot state, ServiceTask task)
    {
        var container = state.FindRevision(task.ServiceId, task.Revision)?.Container;
        if (container is { Probes.Count: > 0 })
            return FormatAdvice($"x-gantry.probe of {task.Service}", FormatTimings(container.Probes[0]));
        if (container?.HealthCheck is not { } check)
            return $"The health check of {task.Service} is defined in its image. Correct it there, or set `healthcheck` in the compose file.";
        var test = check.Test.Count > 0 ? $" ({string.Join(' ', check.Test)})" : "";
        return FormatAdvice($"healthcheck of {task.Service}{test}", FormatTimings(check));
    }

    private static string FormatAdvice(string check, string timings) =>
        $"Check {check} and its settings ({timings}): fix the cause, or allow more time with start_period, timeout or retries.";

    private static string FormatTimings(HealthCheck check)
    {
        (string Name, string? Value)[] timings =
        [
            ("interval", FormatDuration(check.Interval)),
            ("timeout", FormatDuration(check.Timeout)),
            ("start_period", FormatDuration(check.StartPeriod)),
            ("retries", check.Retries?.ToString()),
        ];
        var written = timings.Where(t => t.Value is not null).Select(t => $"{t.Name} {t.Value}").ToList();
        return written.Count > 0
            ? string.Join(", ", written)
            : "not set: the defaults of the image or the engine apply";
    }

    private static string FormatTimings(HealthProbe probe) =>
        $"interval {FormatDuration(probe.Interval) ?? "10s"}, timeout {FormatDuration(probe.Timeout) ?? "5s"}, start_period {FormatDuration(probe.StartPeriod)}, retries {probe.Retries}";

    private static string? FormatDuration(TimeSpan? span) =>
        span is { } known ? SpecDiffBuilder.FormatDuration(known) : null;
}
