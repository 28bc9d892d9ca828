using System.Diagnostics;
using Gantry.Model.Deployments;
using Gantry.Model.Jobs;
using Gantry.Model.Tasks;

namespace Gantry.Model.Events;

/// <summary>The types of events: noun and verb. docs/event-types.md lists them; a test compares the two.</summary>
public static class EventType
{
    public const string CaRotated = "ca.rotated";
    public const string CaRotating = "ca.rotating";
    public const string CertificateDnsRemoved = "certificate.dns_removed";
    public const string CertificateDnsSet = "certificate.dns_set";
    public const string CertificateFailed = "certificate.failed";
    public const string CertificateIssued = "certificate.issued";
    public const string CertificateRenewalRequested = "certificate.renewal_requested";
    public const string CertificateRemoved = "certificate.removed";
    public const string CertificateStored = "certificate.stored";
    public const string ClusterUnsettled = "cluster.unsettled";
    public const string ClusterUpdated = "cluster.updated";
    public const string ClusterMassSilence = "cluster.mass_silence";
    public const string ClusterSetBack = "cluster.set_back";
    public const string ClusterSilenceOver = "cluster.silence_over";
    public const string DeploymentAborted = "deployment.aborted";
    public const string DeploymentPaused = "deployment.paused";
    public const string DeploymentPromoted = "deployment.promoted";
    public const string DeploymentResumed = "deployment.resumed";
    public const string NodeDown = "node.down";
    public const string NodeEngineDown = "node.engine_down";
    public const string NodeIngressBlocked = "node.ingress_blocked";
    public const string NodeIngressReady = "node.ingress_ready";
    public const string NodeIsolated = "node.isolated";
    public const string NodeJoined = "node.joined";
    public const string NodeRangeChanged = "node.range_changed";
    public const string NodeReady = "node.ready";
    public const string NodeRefused = "node.refused";
    public const string NodeRemoved = "node.removed";
    public const string NodeRulesRepaired = "node.rules_repaired";
    public const string NodeSuspected = "node.suspected";
    public const string NodeUpdated = "node.updated";
    public const string NodeWorkerStopped = "node.worker_stopped";
    public const string CredentialCreated = "credential.created";
    public const string CredentialRestored = "credential.restored";
    public const string CredentialRevoked = "credential.revoked";
    public const string GroupRemoved = "group.removed";
    public const string GroupUpdated = "group.updated";
    public const string UserCreated = "user.created";
    public const string UserLoggedIn = "user.logged_in";
    public const string UserRemoved = "user.removed";
    public const string UserUpdated = "user.updated";
    public const string VolumeCopyExpired = "volume.copy_expired";
    public const string VolumeHomeChanged = "volume.home_changed";
    public const string VolumeMoveFailed = "volume.move_failed";
    public const string VolumeMoveStarted = "volume.move_started";
    public const string VolumeMoved = "volume.moved";
    public const string VolumeLongPause = "volume.long_pause";
    public const string VolumeReset = "volume.reset";
    public const string VolumeStale = "volume.stale";
    public const string VolumeRemoved = "volume.removed";
    public const string VolumeRestored = "volume.restored";
    public const string RequestRefused = "request.refused";

    public const string SecretSet = "secret.set";
    public const string SecretKeyRotated = "secret.key_rotated";
    public const string SecretsUnlocked = "secret.unlocked";
    public const string SecretRemoved = "secret.removed";
    public const string CronResumed = "cron.resumed";
    public const string CronSuspended = "cron.suspended";
    public const string ImagePruned = "image.pruned";
    public const string IngressPaused = "ingress.paused";
    public const string IngressResumed = "ingress.resumed";
    public const string JobRequested = "job.requested";
    public const string JoinTokenCreated = "join_token.created";
    public const string JoinTokenRevoked = "join_token.revoked";
    public const string ServiceCreated = "service.created";
    public const string ServiceFolderLeft = "service.folder_left";
    public const string ServicePortHeld = "service.port_held";
    public const string ServicePortReleased = "service.port_released";
    public const string ServiceRemoving = "service.removing";
    public const string ServiceRequestsFailing = "service.requests_failing";
    public const string ServiceRequestsRecovered = "service.requests_recovered";
    public const string ServiceRestarted = "service.restarted";
    public const string ServiceRolledBack = "service.rolled_back";
    public const string ServiceScaled = "service.scaled";
    public const string ServiceUpdateHalted = "service.update_halted";
    public const string ServiceUpdated = "service.updated";
    public const string StackDangerAccepted = "stack.danger_accepted";
    public const string StackDeployed = "stack.deployed";
    public const string StackFilesDeclared = "stack.files_declared";
    public const string StackReconcileFailed = "stack.reconcile_failed";
    public const string StackRecovered = "stack.recovered";
    public const string StackRemoved = "stack.removed";
    public const string StackKeyCreated = "stack.key_created";
    public const string StackRemoving = "stack.removing";
    public const string StackRolledBack = "stack.rolled_back";
    public const string StackStarting = "stack.starting";
    public const string StackStopping = "stack.stopping";
    public const string StackVariablesChanged = "stack.variables_changed";
    public const string TaskCrashLoop = "task.crash_loop";
    public const string TaskCrashLoopOver = "task.crash_loop_over";
    public const string TaskEngineWarned = "task.engine_warned";
    public const string TaskConnected = "task.connected";
    public const string TaskCopied = "task.copied";
    public const string TaskExec = "task.exec";
    public const string TaskInService = "task.in_service";
    public const string TaskLost = "task.lost";
    public const string TaskMoved = "task.moved";
    public const string TaskMoving = "task.moving";
    public const string TaskRestarted = "task.restarted";
    public const string TaskStays = "task.stays";
    public const string TaskUnhealthy = "task.unhealthy";

    /// <param name="state">A final state.</param>
    public static string FromFinalState(DeploymentState state) =>
        state is DeploymentState.Running or DeploymentState.Unrecognized
            ? throw new UnreachableException($"A deployment cannot end in the state {state}.")
            : $"deployment.{state.ToString().ToLowerInvariant()}";

    /// <param name="state">A final state.</param>
    public static string FromFinalState(JobRunState state) =>
        state is JobRunState.Queued or JobRunState.Running or JobRunState.Unrecognized
            ? throw new UnreachableException($"A job run cannot end in the state {state}.")
            : $"job.{state.ToString().ToLowerInvariant()}";

    /// <param name="state">Terminal.</param>
    public static string FromFinalState(TaskState state) =>
        state.IsTerminal()
            ? $"task.{state.ToDisplayString()}"
            : throw new UnreachableException($"A task cannot end in the state {state}.");
}
