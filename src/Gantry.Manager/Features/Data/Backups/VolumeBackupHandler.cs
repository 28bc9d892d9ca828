using Gantry.Backup;
using Gantry.Host.Restic;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Makes the backups of volumes: in S3 if that is configured, else on the manager. See decision 0061.</summary>
internal sealed class VolumeBackupHandler(
    NodeClient nodeClient,
    MonotonicClock clock,
    RepositoryProvider repositories,
    BackupCatalog catalog,
    RepositoryGateway gateway,
    BackupStorageProvider storages
) : BackupPlanHandler(clock)
{
    public override NodeOperationType Type => NodeOperationType.BackUpVolumes;

    public override int MaxConcurrency => 4;

    /// <summary>Runs the policy's command, unless the service is stopped.</summary>
    public static async Task RunCommandAsync(
        NodeClient client,
        VolumeBackupPolicy policy,
        ServiceTask? task,
        CancellationToken ct
    )
    {
        // Standard output is dropped: it may be the dump itself, which must not end up in an event.
        if (
            policy.Command is { } before
            && task is not null
            && await TaskCommandRunner.RunAsync(client, task, before, Stream.Null, ct) is { } failure
        )
            throw new BackupException($"The backup command failed in {task.Name}: {failure}");
    }

    public override IEnumerable<BackupPlan> FindPlans(Snapshot state) => BackupPlan.FindForServices(state);

    // restic reads the previous snapshot. If a part of that is gone, the next run succeeds, and reuses data that is gone too.
    public override void RecordFailure(Transaction tx, BackupPlan plan, string problem)
    {
        base.RecordFailure(tx, plan, problem);

        // The check also frees what a backup has uploaded before the disk was full.
        var hasLeftData = problem.Contains(RepositoryGateway.StoreFailure, StringComparison.Ordinal);
        if (plan.Stack is { } stack && (hasLeftData || ResticException.IsUnreadableData(problem)))
            tx.RequestCheck(repositories.GetCurrentName(tx.State, stack));
    }

    protected override async Task<PlanResult> RunAsync(
        BackupPlan plan,
        DateTimeOffset backupTime,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        var (service, policy) = (plan.Service!, plan.Policy!);
        await attempt.WaitUntilAsync(state => StackBackupRules.CanStart(state, attempt.Operation), ct);
        using var repository = await repositories.OpenCurrentAsync(service.Stack, ct);
        await catalog.SyncAsync(repository, idle: plan.Name, ct);
        await repository.RemoveStaleLocksAsync(Wall.GetUtcNow(), ct);
        var sources = VolumeBackupSource.FindAll(attempt.State, service, policy);
        var backups = new List<string>();

        // One task after the other, so that the members of a quorum are not paused together.
        foreach (
            var group in sources.Where(source => source.Node is not null).GroupBy(source => (source.Slot, source.Node))
        )
        {
            List<VolumeBackupSource> volumes = [.. group];
            var latest = FindLatest(attempt.State, repository, plan.Id, volumes);
            backups.Add(
                latest?.CreatedAt >= backupTime
                    ? latest.Id
                    : await SaveAsync(
                        plan,
                        repository,
                        volumes,
                        repository.Record.IsDamaged ? null : latest,
                        attempt,
                        ct
                    )
            );
            await catalog.ExpireAsync(repository, backups[^1], BackupRetention.IsApproved(attempt.State, service), ct);
        }

        if ((VolumeBackupSource.FindProblem(service, sources) ?? FindDamage(repository.Record)) is { } problem)
            throw new BackupException(problem);
        var message = $"Backed up {plan.Name} to {repository.Record.Location} as {string.Join(", ", backups)}.";
        var separate = StackBackupRules.DescribeSeparate(attempt.State, attempt.Operation, plan, backups);
        // An upgrade waits only for the way back.
        var lack = plan.Status.PrecedesUpgrade
            ? null
            : await StateBackupRequirement.EnsureAsync(attempt, service.Stack, ct);
        return new(backups, (BackupEventType.Succeeded, message), DescribeGaps(plan, sources, separate, lack));
    }

    // The backup is made all the same, because most of it can still be restored.
    private static string? FindDamage(BackupRepository repository) =>
        repository.IsDamaged
            ? $"It was saved, but reuses the data in {repository.Location}, which is damaged. {BackupConditions.DamageFix}"
            : null;

    private static string? DescribeGaps(
        BackupPlan plan,
        List<VolumeBackupSource> sources,
        string? separate,
        string? lack
    )
    {
        var lacksDump = plan.Policy!.Dump is not null && !sources.Exists(source => source.IsDump);
        string?[] gaps =
        [
            separate,
            lack,
            MountCoverage.DescribeHostFolders(plan.Service!),
            lacksDump ? $"The last backup of {plan.Name} has no dump, because the service was stopped." : null,
        ];
        return string.Join(' ', gaps.OfType<string>()) is [_, ..] text ? text : null;
    }

    // The size after compression is known only afterwards, so a backup that was requested is always tried.
    private long? FindSizeLimit(BackupPlan plan, BackupRepository repository, VolumeBackup? parent) =>
        repository.S3 is null && !plan.Status.WasRequested
            ? Math.Max(0, storages.Local.GetRoom()) + (parent?.Snapshots.Sum(snapshot => snapshot.Bytes) ?? 0)
            : null;

    private VolumeBackup? FindLatest(
        Snapshot state,
        OpenRepository repository,
        BackupPlanId plan,
        List<VolumeBackupSource> volumes
    ) =>
        state
            .GetAll<VolumeBackup>()
            .Where(backup =>
                backup.Repository == repository.Record.Name
                && backup.GetPlanId() == plan
                && backup.CreatedAt <= Wall.GetUtcNow()
                && backup.Node == state.GetNodeName(volumes[0].Node!.Value)
                && backup.Snapshots.Select(s => s.Volume).ToHashSet().SetEquals(volumes.Select(v => v.Volume))
            )
            .MaxBy(backup => backup.CreatedAt);

    /// <returns>The ID of the backup.</returns>
    private async Task<string> SaveAsync(
        BackupPlan plan,
        OpenRepository repository,
        List<VolumeBackupSource> sources,
        VolumeBackup? parent,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        var (state, policy, task, node) = (attempt.State, plan.Policy!, sources[0].Task, sources[0].Node!.Value);
        var backup = await catalog.BeginAsync(repository, plan.Id, node, ct) with
        {
            Image = task?.Observed.ImageIdentity ?? plan.Service!.Container.Image,
            Revision = plan.Service!.Revision,
            IsPerNode = sources.Exists(source => source.Folder != source.Volume),
            IsPinned = plan.Status.PinsBackups,
            PrecedesUpgrade = plan.Status.PrecedesUpgrade,
            Hostname = sources
                .SelectMany(source => source.GetOrigins(state))
                .Select(volume => state.FindVolume(volume)?.Hostname)
                .FirstOrDefault(name => name is not null),
            Lineages = state.GetLineages(sources.SelectMany(source => source.GetOrigins(state)), node),
        };

        var snapshot = StackBackupRules.FindHeld(state, attempt.Operation, sources);
        if (snapshot is null)
            await RunCommandAsync(nodeClient, policy, task, ct);
        else
            backup = backup with { CreatedAt = snapshot.TakenAt, IsOfStackMoment = true };

        var warning = await gateway.CallAsync(
            attempt,
            repository.Record,
            node,
            isWritable: true,
            access => new NodeCommand.BackUpVolumes(
                access with
                {
                    UploadBytesPerSecond = state.GetBackupSettings().UploadBytesPerSecond,
                },
                [.. sources.Where(source => !source.IsDump).Select(source => source.Volume)],
                (parent?.Snapshots ?? []).ToDictionary(snapshot => snapshot.Volume, snapshot => snapshot.Id),
                BackupCatalog.GetOptions(backup),
                policy.NeedsPause() ? policy.MaxPause ?? VolumeBackupPolicy.DefaultMaxPause : null,
                sources.Find(source => source.IsDump) is { } dump
                    ? new DumpCommand(dump.Volume, task!.Observed.ContainerId!, policy.Dump!)
                    : null
            )
            {
                Snapshot = backup.IsOfStackMoment ? attempt.Operation.Batch : null,
                AvoidsLongPause = plan.AvoidsLongPause,
                MaxBytes = FindSizeLimit(plan, repository.Record, parent),
            },
            ct
        );
        await catalog.CommitAsync(repository, backup, sources.Select(source => source.Volume), policy, ct);
        if (warning is not null)
            await RecordLongPauseAsync(plan, node, warning, attempt, ct);
        return backup.Id;
    }

    private static Task RecordLongPauseAsync(
        BackupPlan plan,
        NodeId node,
        string warning,
        NodeOperationAttempt attempt,
        CancellationToken ct
    ) =>
        attempt.UpdateAsync(
            change =>
                change.Tx.AddEvent(
                    new ClusterEvent(
                        change.Now,
                        EventType.VolumeLongPause,
                        $"Backed up {plan.Name} on node {change.Tx.State.GetNodeName(node)}. {warning}"
                    )
                    {
                        NodeId = node,
                        Stack = plan.Stack,
                    }
                ),
            ct
        );
}
