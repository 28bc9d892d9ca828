using System.Globalization;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Nodes;
using Gantry.Model.Notifications;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Planning.Explaining;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Turns conditions into alerts: how long each must last, and what its message may quote. Pure.</summary>
internal sealed class AlertDetector(Snapshot state, DateTimeOffset now)
{
    /// <summary>How long a problem must last if restarts and releases also cause it for a moment.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(60);

    private const double RecoveredDisk = 0.80;
    private const int MaxListedServices = 10;
    private const int MaxTextLength = 600;

    /// <summary>A deployment may have to pull images, and a backup may pause a container for a while.</summary>
    private static readonly TimeSpan LongGrace = TimeSpan.FromMinutes(10);

    /// <summary>Automatic rebalancing begins a minute after a node has returned.</summary>
    private static readonly TimeSpan PlacementGrace = TimeSpan.FromMinutes(3);

    private static readonly Dictionary<string, string> Titles = new()
    {
        [ConditionType.BackupFailed] = "The backup of {0} failed",
        [ConditionType.BackupShrunk] = "The backups of {0} have shrunk",
        [ConditionType.BackupsOff] = "Volumes are not backed up",
        [ConditionType.BuildOutdated] = "Stack {0} runs an image of older code",
        [ConditionType.CertificateExpiring] = "Certificate {0} expires",
        [ConditionType.CertificateFailed] = "Certificate {0} was not issued",
        [ConditionType.ClockAhead] = "A manager's clock was wrong",
        [ConditionType.CommitRefused] = "A commit for {0} was refused",
        [ConditionType.CommitWaiting] = "A commit for {0} waits for an image",
        [ConditionType.CrashLoop] = "{0} is in a crash loop",
        [ConditionType.DataNotRestored] = "Stack {0} waits for its data",
        [ConditionType.DiskFilling] = "The disk of node {0} is filling up",
        [ConditionType.DiskStalled] = "The disk of node {0} hangs",
        [ConditionType.DiskUnwritable] = "Node {0} cannot write to its disk",
        [ConditionType.DrillFailed] = "The backup drill of {0} has failed or is overdue",
        [ConditionType.EtcdOutdated] = "The cluster's etcd is too old",
        [ConditionType.FolderLeftBehind] = "{0} has moved without its host folder",
        [ConditionType.FolderUnprotected] = "The replicas of {0} can move without their host folders",
        [ConditionType.FrequentRestarts] = "{0} keeps failing",
        [ConditionType.RequestsFailing] = "Requests to {0} fail",
        [ConditionType.ImageOutdated] = "{0} does not run the newest image",
        [ConditionType.IngressBlocked] = "The ingress of node {0} gets no requests",
        [ConditionType.JobFailed] = "Job {0} failed",
        [ConditionType.JobStalled] = "Job {0} does not run on schedule",
        [ConditionType.LoopFailing] = "A part of the manager keeps failing",
        [ConditionType.ManagerUnhealthy] = "Manager {0} is unhealthy",
        [ConditionType.NetworkUnavailable] = "The network of node {0} does not work",
        [ConditionType.NotApplied] = "Stack {0} runs without a new variable or secret",
        [ConditionType.VariableHidden] = "A stored variable of {0} hides a commit's value",
        [ConditionType.NodeCloned] = "Two machines claim to be node {0}",
        [ConditionType.NodeDown] = "Node {0} is down",
        [ConditionType.NodeFlapping] = "Node {0} keeps losing its connection",
        [ConditionType.OptionsDiffer] = "Manager {0} has other options than the cluster",
        [ConditionType.PortOpen] = "Stack {0} has a database that everyone can reach",
        [ConditionType.PreviewsUnprotected] = "The previews of {0} have no password",
        [ConditionType.ReplicasNotSpread] = "All replicas of {0} run on one node",
        [ConditionType.ReconcileFailed] = "Stack {0} cannot be managed",
        [ConditionType.ResourceDrifted] = "{0} has drifted",
        [ConditionType.RestorePending] = "A restore waits for its confirmation",
        [ConditionType.RouteUnencrypted] = "Stack {0} has a route without HTTPS",
        [ConditionType.SecretsLocked] = "The secrets are locked",
        [ConditionType.SourcePaused] = "The deploys of {0} from git are paused",
        [ConditionType.SourceUnreachable] = "Stack {0} cannot follow its repository",
        [ConditionType.StandbyBehind] = "The standby copy of {0} is behind",
        [ConditionType.TasksRejected] = "Node {0} could not start a task",
        [ConditionType.TmpfsNotShared] = "{0} does not share its tmpfs volume",
        [ConditionType.TokenExpiring] = "Token {0} expires",
        [ConditionType.VolumeUnavailable] = "Volume {0} cannot be used",
        [ConditionType.WritesLeftBehind] = "A stale copy of volume {0} has newer writes",
    };

    public IEnumerable<DetectedAlert> Detect(List<Condition> conditions)
    {
        // A release is one alert, with the service that has caused its failure.
        var alerts = conditions
            .OrderBy(condition => FindService(condition)?.Rollback?.CausedBy is not null)
            .Select(condition => ToAlert(condition) is { } found ? found with { Since = condition.Since } : null)
            .OfType<DetectedAlert>()
            .DistinctBy(found => found.Alert.GetKey());

        // A restored store shows the problems of the past.
        return state.Settings.IsRestoring
            ? alerts.Select(found =>
                found.Alert.Kind == ConditionType.RestorePending ? found : found with { After = null }
            )
            : alerts;
    }

    /// <summary>Whether an alert stays open although its condition has ended, because it would soon return.</summary>
    public bool Lingers(Alert alert) =>
        state.Settings.IsRestoring
        || alert.Kind switch
        {
            ConditionType.DiskFilling => state.FindNode(alert.Subject) is { } node
                && NodeDiskPressureDetector.GetShare(node) >= RecoveredDisk,
            ConditionType.ServiceDegraded => state.Services.Any(service =>
                service.FullName == alert.Subject && ReplicaCounts.FromService(state, service).CrashLooping > 0
            ),
            _ => false,
        };

    /// <summary>Returns the alert for a receiver who may know only of these stacks. Empty stands for all.</summary>
    public Alert Narrow(Alert alert, IReadOnlyList<string> stacks)
    {
        if (stacks.Count == 0)
            return alert;

        var narrowed = alert with { Stacks = [.. alert.Stacks.Intersect(stacks)] };
        if (
            alert.Kind == ConditionType.NodeDown
            && state.FindNode(alert.Subject) is { } node
            && ToNodeAlert(node, alert, stacks.Contains) is { } own
        )
            return narrowed with { Reason = own.Alert.Reason };

        // The problem of a node can quote the network or the container of any stack.
        var isOfNode = alert.Kind is ConditionType.NodeDown or ConditionType.NetworkUnavailable;
        return isOfNode || narrowed.Stacks.Count < alert.Stacks.Count
            ? narrowed with
            {
                Reason = $"It affects {string.Join(", ", narrowed.Stacks)}.",
                Fix = "An operator sees the cause with: gantry conditions",
            }
            : narrowed;
    }

    private Service? FindService(Condition condition) =>
        condition is { Kind: Condition.OfService, Stack: { } stack }
            ? state.GetServices(stack).First(service => service.FullName == condition.Subject)
            : null;

    private DetectedAlert? ToAlert(Condition condition)
    {
        var title = string.Format(
            CultureInfo.InvariantCulture,
            Titles.GetValueOrDefault(condition.Type, "{0} is degraded"),
            condition.Subject
        );
        var alert = new Alert(condition.Type, condition.Subject, title, Truncate(condition.Message), condition.Fix)
        {
            Stacks = ListStacks(condition),
        };
        if (
            condition.Type
            is ConditionType.ReplicasNotSpread
                or ConditionType.TmpfsNotShared
                or ConditionType.FolderUnprotected
        )
            return new(alert, PlacementGrace);
        if (FindService(condition) is { } service)
            return ToServiceAlert(
                condition,
                service,
                alert with
                {
                    Reason = WithoutOutput(condition.Message, service),
                }
            );
        return condition.Type switch
        {
            ConditionType.NodeDown => ToNodeAlert(state.FindNode(condition.Subject)!, alert, _ => true),

            ConditionType.CommitRefused => new(
                alert with
                {
                    Occurrence = state.FindByName<GitSource>(condition.Subject)?.Commit?.Id,
                },
                TimeSpan.Zero
            ),
            // It cannot be queued, so the node sends it directly.
            ConditionType.StoreUnwritable => null,

            // An exception can quote any value of the stack.
            ConditionType.ReconcileFailed => new(
                alert with
                {
                    Reason = "Its tasks are not replaced, because of an internal error. See 'gantry conditions'.",
                },
                TimeSpan.Zero
            ),
            _ => new(alert, GetDelay(condition)),
        };
    }

    private List<string> ListStacks(Condition condition) =>
        condition switch
        {
            { Stack: { } stack } => [stack],
            { Type: ConditionType.NetworkUnavailable } =>
            [
                .. state
                    .GetTasksOnNode(state.FindNode(condition.Subject)!.Id)
                    .Where(task => task.IsLive)
                    .Select(task => task.Stack)
                    .Distinct(),
            ],
            _ => [],
        };

    /// <returns>Null if the alert for a node covers the condition.</returns>
    private TimeSpan? GetDelay(Condition condition) =>
        condition switch
        {
            { Reason: ConditionReason.NodeUnreachable or ConditionReason.NodeIsolated } => null,
            { Type: ConditionType.DataNotRestored, Reason: ConditionReason.Restored } => LongGrace,
            { Reason: ConditionReason.Paused }
            or { Type: ConditionType.CertificateFailed, Reason: ConditionReason.NotRenewed }
            or {
                Type: ConditionType.SourceUnreachable
                    or ConditionType.CommitWaiting
                    or ConditionType.BuildOutdated
                    or ConditionType.OptionsDiffer
            } => LongGrace,
            { Kind: Condition.OfManager }
                when state.FindNode(condition.Subject)
                    is { State: NodeState.Suspected or NodeState.Down, Availability: not NodeAvailability.Drain } =>
                null,
            {
                Type: ConditionType.DiskFilling
                    or ConditionType.BackupFailed
                    or ConditionType.DrillFailed
                    or ConditionType.CertificateExpiring
                    or ConditionType.TokenExpiring
                    or ConditionType.NodeCloned
            } => TimeSpan.Zero,
            _ => Grace,
        };

    // A drained node is switched off on purpose.
    private DetectedAlert? ToNodeAlert(Node node, Alert alert, Func<string?, bool> isVisible)
    {
        if (node.Availability == NodeAvailability.Drain)
            return null;
        var services = state
            .Services.Where(s => isVisible(s.Stack) && state.GetTasks(s.Id).Any(task => IsAffected(task, node)))
            .ToList();
        var names = string.Join(
            ", ",
            services.Select(s => s.FullName).Order(StringComparer.Ordinal).Take(MaxListedServices)
        );
        var more = services.Count > MaxListedServices ? $" and {services.Count - MaxListedServices} more" : "";
        var cause = node.State == NodeState.EngineDown ? "Its Docker Engine does not respond." : "It does not respond.";
        var failovers = state
            .Volumes.Where(volume => isVisible(volume.Stack) && volume.FindHome(node.Id) is not null)
            .Select(state.FindFailoverCommand)
            .OfType<string>()
            .Take(MaxListedServices)
            .ToList();
        var recovery = failovers is [] ? "" : $" If it is lost: {string.Join("; ", failovers)}";
        return new(
            alert with
            {
                Reason = (services.Count == 0 ? cause : $"{cause} It ran tasks of {names}{more}.") + recovery,
                Stacks = [.. services.Select(s => s.Stack).Distinct()],
            },
            node.State == NodeState.Down ? TimeSpan.Zero
                : node.IsHeldBack ? state.Settings.Liveness.RestartGrace
                : Grace
        );
    }

    private DetectedAlert ToServiceAlert(Condition condition, Service service, Alert alert)
    {
        if (condition.Type == ConditionType.ReleaseFailed)
            return new(
                alert with
                {
                    Subject = service.Stack,
                    Title = $"The release of {service.Stack} {(service.IsHalted ? "was stopped" : "was rolled back")}",
                    Reason = $"{service.FullName}: {alert.Reason}",
                    Occurrence = FindFailedRevision(service.Stack),
                },
                TimeSpan.Zero
            );
        if (condition.Type == ConditionType.JobStalled)
            return new(alert, Grace);
        if (condition.Type != ConditionType.ServiceDegraded)
            return new(condition.Type == ConditionType.CrashLoop ? Explain(alert, service) : alert, TimeSpan.Zero);

        var count = ReplicaCounts.FromService(state, service);
        if (count.InService >= count.Wanted)
            return new(alert, GetDelay(condition));

        // A problem that another alert covers still counts as present, so that an earlier alert is not reported as over.
        TimeSpan? grace =
            count.CrashLooping > 0 || IsCausedByNode(service) ? null
            : state.GetDeployments(service.Stack).Any(d => d.State == DeploymentState.Running) ? LongGrace
            : Grace;
        return new(
            Explain(
                alert with
                {
                    Title = $"{service.FullName} has {count.InService} of {count.Wanted} replicas",
                },
                service
            ),
            grace
        );
    }

    // A revision that follows without clearing the failure is no new one.
    private string FindFailedRevision(string stack)
    {
        var failedAt = state
            .GetServices(stack)
            .Max(service => service.IsHalted ? service.UpdatedAt : service.Rollback?.At);
        return $"{state.GetRevisions(stack).LastOrDefault(revision => revision.CreatedAt <= failedAt)?.Number}";
    }

    private Alert Explain(Alert alert, Service service)
    {
        var explanation = ServiceExplainer.Explain(state, service, now).Explanation;
        return alert with
        {
            Reason = WithoutOutput(explanation.Summary, service),
            Fix = $"{Truncate(WithoutCommands(explanation.Fix ?? "", service))}\n{alert.Fix}".Trim(),
        };
    }

    private static bool IsAffected(ServiceTask task, Node node) =>
        task.NodeId == node.Id && (task.IsLive || task.IsLost);

    /// <summary>Whether the alert for a node covers the service: each task that it lacks is there, or waits for a node.</summary>
    private bool IsCausedByNode(Service service)
    {
        var tasks = state.GetTasks(service.Id).ToList();
        var failed = state
            .Nodes.Where(node => node.State != NodeState.Ready && node.Availability != NodeAvailability.Drain)
            .Where(node => tasks.Exists(task => IsAffected(task, node)))
            .ToList();
        return failed.Count > 0
            && tasks
                .Where(task => task is { IsLive: true, IsInService: false })
                .All(task => task.NodeId is not { } node || failed.Exists(other => other.Id == node));
    }

    /// <summary>Cuts a reason off where it quotes a health check, whose output may contain a password.</summary>
    private string WithoutOutput(string reason, Service service)
    {
        const string Quoting = "health check failed";
        reason = WithoutCommands(reason, service);
        var quoted = reason.IndexOf($"{Quoting}:", StringComparison.Ordinal) is >= 0 and var index
            ? index + Quoting.Length
            : reason.Length;
        var end = state
            .GetTasks(service.Id)
            .Select(task =>
                task.Observed.HealthSummary is { } output ? reason.IndexOf(output, StringComparison.Ordinal) : -1
            )
            .Where(position => position >= 0)
            .Append(quoted)
            .Min();
        return Truncate(end == reason.Length ? reason : $"{reason[..end].TrimEnd(' ', ':')}.");
    }

    /// <summary>Removes the command lines that advice and the engine's errors quote. Arguments may be passwords.</summary>
    private string WithoutCommands(string text, Service service) =>
        state
            .GetRevisions(service.Id)
            .Select(revision => revision.Container)
            .SelectMany(container =>
                (string?[])
                    [
                        string.Join(' ', container.HealthCheck?.Test ?? []),
                        container.Entrypoint?.ElementAtOrDefault(0),
                        container.Command?.ElementAtOrDefault(0),
                    ]
            )
            .OfType<string>()
            .Where(command => command.Contains(' ', StringComparison.Ordinal))
            .Aggregate(text, (rest, command) => rest.Replace(command, "…", StringComparison.Ordinal));

    private static string Truncate(string text) =>
        text.Length > MaxTextLength ? $"{string.Concat(text.EnumerateRunes().Take(MaxTextLength))}…" : text;
}

/// <param name="After">How long the problem must last before it is reported; null to never begin to report it.</param>
internal sealed record DetectedAlert(Alert Alert, TimeSpan? After)
{
    /// <summary>When its condition began; null if that is unknown.</summary>
    public DateTimeOffset? Since { get; init; }
}
