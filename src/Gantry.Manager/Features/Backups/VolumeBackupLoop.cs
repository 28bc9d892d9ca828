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
            // Standard output is dropped: it may be the dump itself, which must not end up in an event.
            if (
                policy.Command is { } command
                && await TaskCommandRunner.RunAsync(nodeClient, volumes.Key, command, Stream.Null, ct) is { } failure
            )
                throw new BackupException($"The backup command failed in {volumes.Key.Name}: {failure}");
            foreach (var source in volumes)
            {
                var series = new BackupSeries(
                    storage,
                    $"{state.Settings.ClusterId}/{plan.Name}/{source.Folder}",
                    ".tar"
                )
                {
                    LastRestore = state.Settings.Restore,
                };
                locations.Add(
                    await series.AddAsync(backupTime, plan.Keep, to => CopyAsync(state, source, policy, to, ct), ct)
                );
            }
        }

        return VolumeBackupSource.FindProblem(service, sources) is { } problem
            ? throw new BackupException(problem)
            : locations;
    }

    private async Task CopyAsync(
        Snapshot state,
        VolumeBackupSource source,
        VolumeBackupPolicy policy,
        Stream to,
        CancellationToken ct
    )
    {
        // The task already mounts the volume, so its deployer was allowed to read it.
        var node = state.Find(source.Task!.NodeId!.Value)!;
        await using var worker = await relay.OpenArchiveAsync(
            node,
            source.Volume,
            policy.Pause,
            mustBePlain: false,
            ct
        );
        await VolumeArchiveChecksum.VerifyAsync(new ChunkedStreamReader(worker), to, ct);
    }
}
