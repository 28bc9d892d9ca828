using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;

namespace Gantry.Web.Parts;

/// <summary>Formats states with the same terms as the command line.</summary>
public static class ObjectStateFormatter
{
    public static string FormatState(NodeItem node) =>
        node switch
        {
            { State: NodeState.EngineDown } => "engine down",
            { State: not NodeState.Ready } => $"{node.State}".ToLowerInvariant(),
            { Availability: NodeAvailability.Drain } => node.Tasks > 0 ? "draining" : "drained",
            { Availability: NodeAvailability.Pause } => "paused",
            _ => "ready",
        };

    /// <summary>Returns <c>deploying</c> for a running deployment, because <c>running</c> reads as a success.</summary>
    public static string FormatState(DeploymentState state) =>
        state == DeploymentState.Running ? "deploying" : $"{state}".ToLowerInvariant();

    public static string FormatState(Deployment deployment) =>
        deployment.IsWatched() ? "watching" : FormatState(deployment.State);

    /// <returns>Why the task is in its state; empty if the state needs no explanation.</returns>
    public static string FormatReason(TaskItem task) =>
        task.Observed.Reason is var reason
        && string.Equals(reason.TrimEnd('.'), task.State, StringComparison.OrdinalIgnoreCase)
            ? ""
            : reason;

    /// <param name="bytes">The size, or -1 if it is unknown.</param>
    public static string FormatSize(double bytes) => bytes < 0 ? "" : ByteSizeFormatter.Format((long)bytes);

    /// <summary>Returns the state of a service, with <c>down</c> for a degraded one that has no ready task.</summary>
    public static string FormatServiceState(string state, int readyTasks) =>
        state == "degraded" && readyTasks == 0 ? "down" : state;
}
