namespace Gantry.Model.Deployments;

/// <summary>The words for the state of a deployment, in tables and on pages.</summary>
public static class DeploymentStateExtensions
{
    /// <summary>Returns <c>deploying</c> for a running deployment, because <c>running</c> reads as a success.</summary>
    public static string Format(this DeploymentState state) =>
        state switch
        {
            DeploymentState.Running => "deploying",
            DeploymentState.Succeeded => "succeeded",
            DeploymentState.Failed => "failed",
            DeploymentState.Superseded => "superseded",
            DeploymentState.Unrecognized or _ => "unknown",
        };
}
