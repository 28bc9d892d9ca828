using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Ids;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Derives everything that is wrong in a cluster, causes before their effects. Pure. See decision 0056.</summary>
internal static class ClusterConditions
{
    public const string StoreFix =
        "Check the manager with 'gantry health'. If its disk is full, free some space, or remove the stack that fills it.";

    private static readonly TimeSpan ExpiryWarning = TimeSpan.FromDays(14);

    public static List<Condition> Derive(Snapshot state, ManagerObservations seen) =>
        [
            .. DeriveForCluster(state, seen),
            .. seen.LeaderLostAt is null ? DeriveForManagers(state, seen) : [],
            .. DeriveForManagerDisks(state, seen),
            .. DeriveForManagerOptions(state, seen),
            .. state
                .Nodes.OrderBy(node => node.Name, StringComparer.Ordinal)
                .SelectMany(node => NodeConditions.Derive(state, node)),
            .. DeriveForStacks(state),
            .. ResourceConditions.Derive(state),
            .. state.Volumes.SelectMany(volume => VolumeConditions.Derive(state, volume)),
            .. state
                .Services.OrderBy(service => service.FullName, StringComparer.Ordinal)
                .SelectMany(service => ServiceConditions.Derive(state, service)),
            .. PlacementConditions.Derive(state, seen.Now),
            .. ExposureConditions.Derive(state),
            .. SourceConditions.Derive(state),
            .. UnappliedValueConditions.Derive(state),
            .. BackupConditions.Derive(state, seen.Now),
            .. CertificateConditions.Derive(state, seen.Now),
            .. TokenConditions.Derive(state, seen.Now),
        ];

    /// <summary>Returns when an expiry is announced: 14 days ahead, but not before the last quarter of the lifetime.</summary>
    public static DateTimeOffset GetWarningTime(DateTimeOffset validFrom, DateTimeOffset validUntil) =>
        validUntil - new[] { ExpiryWarning, (validUntil - validFrom) / 4 }.Min();

    private static IEnumerable<Condition> DeriveForCluster(Snapshot state, ManagerObservations seen)
    {
        if (seen.LeaderLostAt is not null)
            yield return Create(
                ConditionType.QuorumLost,
                ConditionReason.NoLeader,
                "This manager has no leader, so all that it shows may be out of date.",
                "Start or reconnect the other managers. If they are lost for good, run 'gantry cluster recover' on this one.",
                seen.LeaderLostAt
            );
        if (seen.StoreProblem is { } store)
            yield return Create(
                ConditionType.StoreUnwritable,
                ConditionReason.StoreProblem,
                $"No task is replaced, and all that is shown may be out of date. {store}",
                StoreFix,
                since: null
            );
        if (state.Settings is { IsRestoring: true, Restore: { } restore })
            yield return Create(
                ConditionType.RestorePending,
                restore.IsSetBack ? ConditionReason.SetBack : ConditionReason.Restored,
                "The manager's data is from an earlier time, so no task is started or replaced.",
                "Review the differences with 'gantry cluster status'. To accept them: gantry cluster confirm-restore",
                restore.StartedAt
            );
        if (seen.AreSecretsLocked)
            yield return Create(
                ConditionType.SecretsLocked,
                ConditionReason.PassphraseNeeded,
                "The secrets are locked. Tasks that need one cannot start, and no notification is sent.",
                "Enter the passphrase: gantry unlock",
                seen.StartedAt
            );
        if (seen.LoopProblem is { } loops)
            yield return Create(
                ConditionType.LoopFailing,
                ConditionReason.Failed,
                loops,
                "Read the log of the leading manager. If it names no cause that you can correct, report a bug with it.",
                since: null
            );
        if (seen.EtcdVersionProblem is { } outdated)
            yield return Create(
                ConditionType.EtcdOutdated,
                ConditionReason.Incompatible,
                outdated,
                EtcdVersionProbe.Fix,
                since: null
            );
        if (seen.ClockLead > TimeSpan.Zero)
            yield return Create(
                ConditionType.ClockAhead,
                ConditionReason.ClockWasSet,
                $"A manager's clock was ahead, so events and tasks show times that are {Math.Ceiling(seen.ClockLead.TotalMinutes)} min too late. Schedules are not affected.",
                "Check the clocks of the managers. The difference shrinks by 6 minutes an hour.",
                seen.ClockLeadsSince
            );

        static Condition Create(string type, string reason, string message, string fix, DateTimeOffset? since) =>
            new(Condition.OfCluster, Condition.OfCluster, type, reason, message, fix) { Since = since };
    }

    private static IEnumerable<Condition> DeriveForManagers(Snapshot state, ManagerObservations seen)
    {
        foreach (var manager in seen.Managers)
        {
            var isVoter = manager.Role is ManagerItem.Leader or ManagerItem.Follower;
            var isHealthy = manager.IsReachable && manager.Problem is null;
            if (isVoter && !isHealthy)
                yield return DescribeUnhealthyManager(state, seen, manager);
        }
    }

    private static Condition DescribeUnhealthyManager(Snapshot state, ManagerObservations seen, ManagerItem manager)
    {
        var node = state.FindNode(manager.Node)!;

        // Without a worker, nothing else tells that its machine is down.
        var isDown = !manager.IsReachable && node.HasNoWorker;
        return new Condition(
            Condition.OfManager,
            manager.Node,
            isDown ? ConditionType.NodeDown : ConditionType.ManagerUnhealthy,
            manager.Problem is null ? ConditionReason.Unreachable : ConditionReason.StoreProblem,
            manager.Problem ?? "It is not in contact with the leader, and does not count for the quorum.",
            $"Check the machine and its log. If it is lost, or its data is damaged: gantry node demote {manager.Node}"
        )
        {
            Since = seen.FindUnhealthySince(node.Id),
        };
    }

    // A worker reports only the disk of its engine.
    private static IEnumerable<Condition> DeriveForManagerDisks(Snapshot state, ManagerObservations seen)
    {
        foreach (var manager in seen.Managers)
        {
            var node = state.FindNode(manager.Node)!;
            var share = seen.FindDiskShare(node.Id);
            var isFilling = share >= NodeDiskPressureDetector.FillingShare;
            if (!isFilling || NodeDiskPressureDetector.IsFilling(node))
                continue;
            yield return new Condition(
                Condition.OfManager,
                manager.Node,
                ConditionType.DiskFilling,
                ConditionReason.DiskUsageHigh,
                $"The disk of its data directory is {share * 100:0} % full. When it is full, this manager cannot save changes.",
                "Free some space there. To see what the cluster keeps: gantry backup ls; gantry image ls"
            );
        }
    }

    private static IEnumerable<Condition> DeriveForManagerOptions(Snapshot state, ManagerObservations seen)
    {
        foreach (var name in seen.Managers.Select(manager => manager.Node))
        {
            var others = seen.FindOtherOptions(state.FindNode(name)!.Id);
            if (others.Count > 0)
                yield return new Condition(
                    Condition.OfManager,
                    name,
                    ConditionType.OptionsDiffer,
                    ConditionReason.Restarted,
                    $"It was started with other {string.Join(" and ", others)} than the cluster uses. The cluster changes to them when this manager leads.",
                    $"Restart it with the options of the cluster. Or, to apply its options now: gantry cluster transfer-leader {name}"
                );
        }
    }

    private static IEnumerable<Condition> DeriveForStacks(Snapshot state)
    {
        foreach (var stack in state.Stacks)
        {
            if (stack.Failure is not { } failure)
                continue;
            yield return new Condition(
                Condition.OfStack,
                stack.Name,
                ConditionType.ReconcileFailed,
                ConditionReason.Failed,
                failure.Message,
                "Deploy the stack without its last change, or remove it. Please report this bug with the manager's log."
            )
            {
                Stack = stack.Name,
                Since = failure.Since,
            };
        }
    }
}

/// <summary>What a manager knows beside the store.</summary>
internal sealed record ManagerObservations(
    DateTimeOffset Now,
    IReadOnlyList<ManagerItem> Managers,
    TimeSpan ClockLead = default,
    DateTimeOffset? LeaderLostAt = null,
    bool AreSecretsLocked = false
)
{
    /// <summary>Which of its loops keep failing; null if none does.</summary>
    public string? LoopProblem { get; init; }

    /// <summary>Why it cannot save changes; null if it can.</summary>
    public string? StoreProblem { get; init; }

    /// <inheritdoc cref="EtcdVersionProbe.Problem"/>
    public string? EtcdVersionProblem { get; init; }

    /// <summary>When it began to lead.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <inheritdoc cref="MonotonicClock.LeadsSince"/>
    public DateTimeOffset? ClockLeadsSince { get; init; }

    /// <summary>Returns since when a manager is unhealthy; null if it is not.</summary>
    public Func<NodeId, DateTimeOffset?> FindUnhealthySince { get; init; } = _ => null;

    /// <summary>Returns the options of the cluster that would change if a manager led.</summary>
    public Func<NodeId, List<string>> FindOtherOptions { get; init; } = _ => [];

    /// <summary>Returns how full the disk of a manager's data directory is, from 0 to 1; null if that is unknown.</summary>
    public Func<NodeId, double?> FindDiskShare { get; init; } = _ => null;
}
