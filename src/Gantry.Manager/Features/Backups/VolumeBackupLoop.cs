using Gantry.Backup;
using Gantry.Backup.Storage;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Volumes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.State;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Backups;

/// <summary>Makes the backups of <c>x-gantry.backup</c>: in S3 if that is configured, else on the manager.</summary>
internal sealed class VolumeBackupLoop(
    StateStore store,
    NodeClient nodeClient,
    MonotonicClock clock,
    IdGenerator ids,
    VolumeBackupRelay relay,
    BackupStorageProvider storages,
    ILogger<VolumeBackupLoop> log
) : BackupLoop(store, clock, ids, log)
{
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(30);

    protected override IEnumerable<BackupPlan> FindPlans(Snapshot state) => BackupPlan.FindForServices(state);

    protected override IEnumerable<BackupStatus> FindObsolete(Snapshot state) =>
        state
            .GetAll<BackupStatus>()
            .ExceptBy(BackupPlan.FindAll(state).Select(plan => plan.Name), status => status.Name);

    protected override NodeOperationType OperationType => NodeOperationType.BackUpVolumes;

    protected override TimeSpan GetTimeout(BackupPlan plan)
    {
        var timeout = plan.Service?.FileSpec.Backup?.Timeout ?? VolumeBackupPolicy.DefaultTimeout;
        return timeout < MaxTimeout ? timeout : MaxTimeout;
    }

    protected override async Task<IReadOnlyList<string>> BackUpAsync(
        BackupPlan plan,
        DateTimeOffset backupTime,
        CancellationToken ct
    )
    {
        var (state, service) = (Store.Current, plan.Service!);
        var policy = service.FileSpec.Backup!;
        var sources = VolumeBackupSource.FindAll(state, service, policy);
        using var s3 = storages.OpenS3(state);
        var storage = (IBackupStorage?)s3 ?? storages.Local;
        var locations = new List<string>();
        foreach (var volumes in sources.Where(source => source.Task is not null).GroupBy(source => source.Task!))
        {
            var series = volumes
                .Select(source => new BackupSeries(
                    storage,
                    $"{state.Settings.ClusterId}/{plan.Name}/{source.Folder}",
                    ".tar"
                )
                {
                    LastRestore = state.Settings.Restore,
                })
                .ToList();

            // The volumes of a task belong together: a retry writes all of them again.
            var written = await Task.WhenAll(
                series.Select(volume => volume.FindNewestAsync(backupTime, Time.GetUtcNow(), ct))
            );
            var savedAt = written.Distinct().ToList() is [{ } same]
                ? same
                : await SaveAsync(
                    volumes.Key,
                    policy,
                    [.. volumes.Select(source => source.Volume)],
                    series.Zip(written),
                    ct
                );
            await BackupSeries.PruneAsync(series, savedAt, plan.Keep, ct);
            locations.AddRange(series.Select(volume => volume.GetLocation(savedAt)));
        }

        return VolumeBackupSource.FindProblem(service, sources) is { } problem
            ? throw new BackupException(problem)
            : locations;
    }

    /// <returns>The time in the names of the files.</returns>
    private async Task<DateTimeOffset> SaveAsync(
        ServiceTask task,
        VolumeBackupPolicy policy,
        List<string> volumes,
        IEnumerable<(BackupSeries Series, DateTimeOffset? Replaced)> targets,
        CancellationToken ct
    )
    {
        // Standard output is dropped: it may be the dump itself, which must not end up in an event.
        if (
            policy.Command is { } command
            && await TaskCommandRunner.RunAsync(nodeClient, task, command, Stream.Null, ct) is { } failure
        )
            throw new BackupException($"The backup command failed in {task.Name}: {failure}");

        // The task already mounts the volumes, so its deployer was allowed to read them.
        var send = new NodeCommand.SendVolumes(
            volumes,
            policy.Pause ? policy.MaxPause ?? VolumeBackupPolicy.DefaultMaxPause : null,
            MustBePlain: false
        );
        await using var archives = await relay.OpenArchivesAsync(task.NodeId!.Value, send, ct);
        var now = Time.GetUtcNow();
        foreach (var (series, replaced) in targets)
            await series.WriteAsync(
                now,
                replaced,
                to => archives.ReadNextAsync(archive => VolumeArchiveChecksum.VerifyAsync(archive, to, ct), ct),
                ct
            );
        return now;
    }
}
