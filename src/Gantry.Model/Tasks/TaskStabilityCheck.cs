namespace Gantry.Model.Tasks;

/// <summary>Determines when a new task counts as stable.</summary>
public static class TaskStabilityCheck
{
    /// <summary>
    /// Without a health check a successful start proves little: a process without its database often ends a moment
    /// later. A task must run this long before a deployment counts it and an update goes on to the next slot.
    /// </summary>
    public static readonly TimeSpan MinStableTime = TimeSpan.FromSeconds(2);

    /// <summary>A node has usually applied the rules of a published port within 100 ms.</summary>
    public static readonly TimeSpan PublishTimeout = TimeSpan.FromSeconds(5);

    extension(ServiceTask task)
    {
        /// <summary>Whether the task was in service and did not fail shortly afterwards.</summary>
        public bool HasWorked =>
            (task.InServiceSince is { } since && !(task.HasFailed && task.EndedAt - since < MinStableTime))
            || task.Restarts?.Any(restart => restart.TimeInService >= MinStableTime) == true;

        /// <summary>The restarts of its slot, in place or by new tasks, since a container was last in service for a minute.</summary>
        public int RestartsInARow => task.Observed.LocalRestarts?.InARow ?? task.RestartCount;

        public DateTimeOffset? RestartedAt => task.Restarts is [.., var last] ? last.At : null;

        /// <summary>How long its latest process was in service. Zero if it never was, or still is.</summary>
        public TimeSpan TimeInService =>
            task.RestartedAt > task.InServiceSince
                ? TimeSpan.Zero
                : (task.OutOfServiceSince ?? task.EndedAt) - task.InServiceSince ?? TimeSpan.Zero;

        /// <summary>Whether it was restarted in place after a failure, and not only after an interruption such as a reboot.</summary>
        public bool HasFailedBefore => task.Restarts?.Any(restart => !restart.IsInterruption) == true;

        /// <summary>The process before the last restart in place, as if the task had ended with it. Null: there was none.</summary>
        public ServiceTask? PreviousRun =>
            task.Observed.LocalRestarts is { } last
                ? task with
                {
                    EndedAt = task.RestartedAt,
                    Observed = task.Observed with
                    {
                        State = TaskState.Failed,
                        Message = last.LastExit,
                        ExitCode = last.ExitCode,
                        OomKilled = last.OomKilled,
                    },
                }
                : null;

        /// <summary>
        /// Whether the task failed by itself or by its health check, and not because its node was lost.
        /// </summary>
        public bool HasFailed =>
            !task.IsLost
            && (task.State is TaskState.Failed or TaskState.Rejected || task.Observed.Health == TaskHealth.Unhealthy);

        /// <returns>Null while the task is not in service.</returns>
        public DateTimeOffset? GetStableTime(TimeSpan after) =>
            task switch
            {
                { IsInService: false } => null,

                // A shallow check that is run right after the start also passes for a process that is about to crash.
                {
                    Observed: { Health: not TaskHealth.Healthy } or { IsHealthProvisional: true },
                    InServiceSince: { } since
                } => since + after,
                _ => DateTimeOffset.MinValue,
            };
    }
}
