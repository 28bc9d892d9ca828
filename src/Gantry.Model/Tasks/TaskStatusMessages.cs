namespace Gantry.Model.Tasks;

/// <summary>The standard wording for why a task is in its state. Pure.</summary>
public static class TaskStatusMessages
{
    /// <summary>
    /// The message of a new task until the scheduler has handled it, and while it waits for its back-off.
    /// </summary>
    public const string NoNodeYet = "Waiting for a node.";

    private const int MaxOutputLength = 200;

    public static string FormatRestart(DateTimeOffset? due) => $"Restarts at {due:HH:mm:ss} UTC.";

    extension(ObservedTaskStatus observed)
    {
        /// <summary>Whether its process runs, and passes its health check if it has one.</summary>
        public bool IsReady =>
            observed is { State: TaskState.Running, HasExited: false, Health: TaskHealth.None or TaskHealth.Healthy };

        /// <summary>Whether the scheduler has yet to look for a node.</summary>
        public bool IsQueued => observed is { State: TaskState.Pending, IsUnschedulable: false };

        /// <summary>
        /// Whether the health check is the cause of its problem: it is running and fails the check, or was stopped for
        /// that. A task that ended by itself has a more direct reason.
        /// </summary>
        public bool FailedItsCheck =>
            observed is { Health: TaskHealth.Unhealthy, State: TaskState.Running or TaskState.Shutdown };

        /// <summary>
        /// When it entered its state. <see cref="ObservedTaskStatus.At"/> is only the time of the last report, and a
        /// restarted worker reports every task again.
        /// </summary>
        public DateTimeOffset StateSince =>
            (observed is { State: TaskState.Running, HasExited: false } ? observed.StartedAt : observed.FinishedAt)
            ?? observed.At;

        /// <summary>
        /// One or two sentences. For a task that was stopped as unhealthy, the failed check is named before the stop.
        /// </summary>
        public string Reason
        {
            get
            {
                if (!observed.FailedItsCheck)
                    return observed.Message;
                var failed =
                    $"The health check failed{(observed.HealthSummary is { } message ? $": {message}" : " without output")}.";
                return observed.State.IsTerminal() ? $"{failed} {observed.Message}".TrimEnd() : failed;
            }
        }

        /// <summary>
        /// The end of the health check's last output, on one line, because causes are usually at the end. Null when
        /// there was no output.
        /// </summary>
        public string? HealthSummary
        {
            get
            {
                var message = string.Join(
                    ' ',
                    (observed.HealthOutput ?? "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
                );
                if (message.Length == 0)
                    return null;
                var from = Math.Max(0, message.Length - MaxOutputLength);
                if (from > 0 && char.IsLowSurrogate(message[from]))
                    from++;
                return (from > 0 ? "…" : "") + message[from..].TrimEnd('.');
            }
        }
    }
}
