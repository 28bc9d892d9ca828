namespace Gantry.Worker.Docker;

/// <summary>Describes a call to the engine for error messages: the operation and its object.</summary>
/// <param name="Operation">A verb and a noun: <c>create container</c>.</param>
internal readonly record struct EngineCallDescription(string Operation, string? Target = null);

/// <summary>Timeouts for calls to the engine.</summary>
/// <param name="Ping">Short: a ping only checks whether the engine hangs.</param>
/// <param name="Call">The timeout for every call that is not a stream; a stop adds its grace period.</param>
/// <param name="PullSilence">
/// The longest time allowed between two progress lines of a pull. Long, because the engine itself handles registry
/// timeouts (it retries five times), and extracting a big layer on a slow disk gives no progress for tens of seconds.
/// </param>
internal sealed record EngineTimeouts(TimeSpan Ping, TimeSpan Call, TimeSpan PullSilence)
{
    public static readonly EngineTimeouts Default = new(
        Ping: TimeSpan.FromSeconds(5),
        Call: TimeSpan.FromSeconds(30),
        PullSilence: TimeSpan.FromMinutes(5)
    );

    /// <summary>
    /// The timeout for a start. The engine aborts a start if its caller disconnects, which fails the task. A start
    /// mounts the volumes, and an NFS server that has just restarted makes its clients wait for 90 s.
    /// </summary>
    public TimeSpan Start => 4 * Call;
}
