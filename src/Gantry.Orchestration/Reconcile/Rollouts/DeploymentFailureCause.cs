using Gantry.Model.Deployments;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>Why a deployment has failed.</summary>
/// <param name="Reason">For display.</param>
/// <param name="Service">See <see cref="Deployment.FailedService"/>.</param>
internal sealed record DeploymentFailureCause(string Reason, string? Service);
