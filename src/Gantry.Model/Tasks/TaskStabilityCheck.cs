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
            task.InServiceSince is { } since && !(task.HasFailed && task.EndedAt - since < MinStableTime);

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
