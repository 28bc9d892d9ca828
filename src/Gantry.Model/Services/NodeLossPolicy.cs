namespace Gantry.Model.Services;

/// <summary>What happens to a service's tasks on a node that is lost (<c>x-gantry.node_loss</c>).</summary>
/// <param name="ReplaceAfter">How long after its node is marked as down a task is replaced elsewhere.</param>
/// <param name="Keeps">Never replaced: the task waits for its node to come back.</param>
/// <param name="StopAfter">
/// A worker without contact to a manager stops the task after this time, and after two missed heartbeats at the
/// earliest. Null: the task keeps running.
/// </param>
public sealed record NodeLossPolicy(TimeSpan ReplaceAfter = default, bool Keeps = false, TimeSpan? StopAfter = null)
{
    public static readonly NodeLossPolicy Default = new();

    /// <summary>Returns <see cref="ReplaceAfter"/>; without it, the time until the old container has certainly stopped.</summary>
    public TimeSpan GetReplacementDelay(TimeSpan stopGracePeriod) =>
        ReplaceAfter > TimeSpan.Zero ? ReplaceAfter : StopAfter + stopGracePeriod ?? TimeSpan.Zero;
}
