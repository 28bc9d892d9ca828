using Gantry.Manager.Features.Services;
using Gantry.Manager.Orchestration.Planning.Explaining;
using Gantry.Manager.State;
using Gantry.Model.Backups;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Notifications;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Features.Notifications;

/// <summary>Finds the problems that a snapshot shows. Pure.</summary>
/// <param name="isManagerReachable">Tells whether a manager without a worker is in contact.</param>
internal sealed class AlertDetector(Snapshot state, Func<NodeId, bool> isManagerReachable, DateTimeOffset now)
{
    /// <summary>How long a problem must last if restarts and releases also cause it for a moment.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(60);

    private const double FullDisk = 0.85;
    private const double RecoveredDisk = 0.80;
    private const int MaxListedServices = 10;
    private const int MaxTextLength = 600;

    /// <summary>A deployment may have to pull images, and to wait for other services.</summary>
    private static readonly TimeSpan DeploymentGrace = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan CertificateWarning = TimeSpan.FromDays(14);

    public IEnumerable<DetectedAlert> Detect() =>
        [
            .. state.Nodes.Select(DetectNodeDown).OfType<DetectedAlert>(),
            .. state.Services.Where(IsMeantToRun).SelectMany(DetectUnhealthy),
            .. DetectFullDisks(),
            .. DetectFailedReleases()
                .Concat(DetectFailedJobs())
                .Concat(DetectFailedBackups())
                .Concat(DetectExpiringCertificates())
                .Select(alert => new DetectedAlert(alert, TimeSpan.Zero)),
        ];

    private static bool IsMeantToRun(Service service) =>
        service is { IsRemoved: false, IsStopped: false, FileSpec.Mode.IsJob: false };

    // A drained node is switched off on purpose.
    private DetectedAlert? DetectNodeDown(Node node)
    {
        var isUnavailable = node.HasNoWorker
            ? node.IsManager && !isManagerReachable(node.Id)
            : node.State != NodeState.Ready;
        if (!isUnavailable || node.Availability == NodeAvailability.Drain)
            return null;
        var services = state.Services.Where(s => state.GetTasks(s.Id).Any(task => IsAffected(task, node))).ToList();
        var names = string.Join(
            ", ",
            services.Select(s => s.FullName).Order(StringComparer.Ordinal).Take(MaxListedServices)
        );
        var more = services.Count > MaxListedServices ? $" and {services.Count - MaxListedServices} more" : "";
        var cause = node.State == NodeState.EngineDown ? "Its Docker Engine does not respond." : "It does not respond.";
        var alert = new Alert(
            AlertKind.NodeDown,
            node.Name,
            $"Node {node.Name} is down",
            services.Count == 0 ? cause : $"{cause} It ran tasks of {names}{more}.",
            $"Check the machine, and run 'gantry doctor' on it. To see what was replaced: gantry node inspect {node.Name}"
        )
        {
            Stacks = [.. services.Select(s => s.Stack).Distinct()],
        };
        return new DetectedAlert(alert, node is { State: NodeState.Down, HasNoWorker: false } ? TimeSpan.Zero : Grace);
    }

    private static bool IsAffected(ServiceTask task, Node node) =>
        task.NodeId == node.Id && (task.IsLive || task.IsLost);

    private IEnumerable<DetectedAlert> DetectUnhealthy(Service service)
    {
        var count = ReplicaCounts.FromService(state, service);
        if (count.CrashLooping > 0)
            yield return new(
                Explain(AlertKind.CrashLoop, service, $"{service.FullName} is in a crash loop"),
                TimeSpan.Zero
            );
        else if (count.InService >= count.Wanted)
            yield break;

        // A problem that another alert covers still counts as present, so that an earlier alert is not reported as over.
        TimeSpan? grace =
            count.CrashLooping > 0 || IsCausedByNode(service) ? null
            : state.GetDeployments(service.Stack).Any(d => d.State == DeploymentState.Running) ? DeploymentGrace
            : Grace;
        var title = $"{service.FullName} has {count.InService} of {count.Wanted} replicas";
        yield return new(Explain(AlertKind.ServiceDegraded, service, title), grace);
    }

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

    private IEnumerable<Alert> DetectFailedReleases() =>
        from service in state.Services
        where !service.IsRemoved && (service.IsHalted || service.Rollback is { IsRequested: false })
        group service by service.Stack into stack
        let cause = stack.MinBy(service => service.Rollback?.CausedBy is not null)
        select new Alert(
            AlertKind.ReleaseFailed,
            stack.Key,
            $"The release of {stack.Key} {(cause.IsHalted ? "was stopped" : "was rolled back")}",
            $"{cause.FullName}: {WithoutOutput(cause.Rollback?.Reason ?? cause.HaltReason ?? "", cause)}",
            $"Correct the cause and deploy again. To see the failed tasks: gantry deployment inspect {stack.Key}"
        )
        {
            Stacks = [stack.Key],
        };

    // A job of a release is reported with the release, and 'gantry run' has a user who waits for it.
    private IEnumerable<Alert> DetectFailedJobs() =>
        from job in state.Services
        where
            job is { IsRemoved: false, OneOffOf: null, FileSpec.Mode.IsJob: true }
            && !PreDeployJob.Matches(job.FileSpec)
        let run = state.GetRuns(job.Id).LastOrDefault(r => r.State is JobRunState.Succeeded or JobRunState.Failed)
        where run is { State: JobRunState.Failed }
        select new Alert(
            AlertKind.JobFailed,
            job.FullName,
            $"Job {job.FullName} failed",
            WithoutOutput($"Run {run.Number}: {run.Reason}", job),
            $"Read its output with 'gantry logs {job.FullName}'. To run it again: gantry job run {job.FullName}"
        )
        {
            Stacks = [job.Stack],
        };

    // The reason can contain the output of a backup command.
    private IEnumerable<Alert> DetectFailedBackups() =>
        from status in state.GetAll<BackupStatus>()
        where status.Problem is not null
        select new Alert(
            AlertKind.BackupFailed,
            status.Name,
            $"The backup of {status.Name} failed",
            status.LastSuccessAt is { } at ? $"The last good backup was made at {at:u}." : "There is no good backup.",
            "See why: gantry events --filter type=backup.failed"
        )
        {
            Stacks = [.. state.Services.Where(s => s.FullName == status.Name).Select(s => s.Stack)],
        };

    // Renewals begin when a third of the lifetime remains, so a quarter means that they have failed for a while.
    private IEnumerable<Alert> DetectExpiringCertificates() =>
        from certificate in state.Certificates
        let remaining = certificate.ValidUntil - now
        where certificate.Version > 0 && remaining < CertificateWarning
        where remaining < (certificate.ValidUntil - certificate.ValidFrom) / 4
        select new Alert(
            AlertKind.CertificateExpiring,
            certificate.Name,
            $"Certificate {certificate.Name} expires at {certificate.ValidUntil:u}",
            Truncate(certificate.Problem ?? "It has not been renewed."),
            "Store a new one, or correct what prevents its renewal. See: gantry certificate ls"
        );

    private IEnumerable<DetectedAlert> DetectFullDisks() =>
        from node in state.Nodes
        where node.Facts.DiskBytes > 0
        let share = (double)node.Usage.DiskUsedBytes / node.Facts.DiskBytes
        where node.IsDiskFull || share >= RecoveredDisk
        let alert = new Alert(
            AlertKind.DiskFilling,
            node.Name,
            $"The disk of node {node.Name} is filling up",
            $"The disk of its Docker Engine is {(int)(100 * share)} % full.",
            "Free some space. To remove unused images: gantry image prune"
        )
        select new DetectedAlert(alert, node.IsDiskFull || share >= FullDisk ? TimeSpan.Zero : null);

    private Alert Explain(string kind, Service service, string title)
    {
        var explanation = ServiceExplainer.Explain(state, service, now).Explanation;
        return new Alert(
            kind,
            service.FullName,
            title,
            WithoutOutput(explanation.Summary, service),
            $"{Truncate(WithoutCommands(explanation.Fix ?? "", service))}\nFor details: gantry explain {service.FullName}".Trim()
        )
        {
            Stacks = [service.Stack],
        };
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
                task.Observed.HealthWords is { } output ? reason.IndexOf(output, StringComparison.Ordinal) : -1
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
internal sealed record DetectedAlert(Alert Alert, TimeSpan? After);
