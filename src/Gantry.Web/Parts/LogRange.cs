using Gantry.Model.Events;

namespace Gantry.Web.Parts;

/// <summary>The part of a log that led to an event.</summary>
/// <param name="TaskId">Null for all tasks.</param>
public sealed record LogRange(DateTimeOffset At, string? TaskId)
{
    /// <summary>A little after the event, because the clocks of manager and node differ.</summary>
    public string Until => Format(At.AddSeconds(3));

    /// <summary>Null for one task, which may have been silent for long before it failed.</summary>
    public string? Since => TaskId is null ? Format(At.AddMinutes(-15)) : null;

    /// <summary>Returns the address of the page with the lines of a failure; null for other events.</summary>
    public static string? FindLink(ClusterEvent failure) =>
        failure switch
        {
            { Stack: null }
            or {
                Type: not (
                    "task.failed"
                    or "job.failed"
                    or "deployment.failed"
                    or EventType.TaskRestarted
                    or EventType.TaskUnhealthy
                    or EventType.TaskCrashLoop
                    or EventType.ServiceRolledBack
                )
            } => null,
            // The task of a crash loop's event may be the next one, which has written nothing yet.
            { TaskId: { } task, Type: not EventType.TaskCrashLoop } =>
                $"logs?stack={failure.Stack}&task={task}&at={Format(failure.At)}",
            { Service: { } service } =>
                $"logs?stack={failure.Stack}&service={failure.Stack}_{service}&at={Format(failure.At)}",
            _ => $"logs?stack={failure.Stack}&at={Format(failure.At)}",
        };

    private static string Format(DateTimeOffset time) => $"{time.UtcDateTime:s}Z";
}
