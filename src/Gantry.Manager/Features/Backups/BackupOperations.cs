using Gantry.Backup.Archive;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Events;

namespace Gantry.Manager.Features.Backups;

/// <summary>Requests and downloads backups, and exports the recovery key. Each leaves an event.</summary>
internal sealed class BackupOperations(
    StateStore store,
    ClusterArchiveBuilder builder,
    RecoveryKeyFile recoveryKey,
    TimeProvider time
)
{
    /// <summary>Makes a scheduled backup due now.</summary>
    public ValueTask<BackupPlan> RequestAsync(string name, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                if (BackupPlan.FindAll(tx.State).FirstOrDefault(p => p.Name == name) is not { } plan)
                    throw ApiProblemFactory.CreateNotFound(
                        $"No service '{name}' with x-gantry.backup found. List the backups with 'gantry cluster status'."
                    );
                var status = plan.Status with { Requests = plan.Status.Requests + 1 };
                tx.Put(status);
                tx.AddEvent(
                    call.Actor.CreateEvent(
                        time.GetUtcNow(),
                        BackupEventType.Requested,
                        $"{call.Actor} requested a backup of {name}."
                    )
                );
                return plan with { Status = status };
            },
            call.IsDryRun,
            ct
        );

    /// <inheritdoc cref="ClusterArchiveBuilder.BuildAsync"/>
    public async Task<ClusterArchive> DownloadAsync(Actor actor, CancellationToken ct)
    {
        var archive = await builder.BuildAsync(ct);
        var now = archive.Manifest.CreatedAt;
        try
        {
            await store.UpdateAsync(
                tx =>
                {
                    tx.Put(tx.State.GetBackupStatus(BackupStatus.Cluster) with { LastDownloadAt = now });
                    tx.AddEvent(
                        actor.CreateEvent(
                            now,
                            BackupEventType.Downloaded,
                            $"{actor} downloaded a backup of the cluster."
                        )
                    );
                },
                ct
            );
        }
        catch (StoreUnavailableException)
        {
            // A failing disk is when a backup is needed most. The access log still has the request.
        }

        return archive;
    }

    /// <inheritdoc cref="RecoveryKeyFile.GetOrCreate"/>
    public async Task<string> ExportKeyAsync(Actor actor, CancellationToken ct)
    {
        var key = recoveryKey.GetOrCreate();
        await store.UpdateAsync(
            tx =>
            {
                tx.Put(tx.State.GetBackupSettings() with { ExportedKeyId = key.Id });
                tx.AddEvent(
                    actor.CreateEvent(
                        time.GetUtcNow(),
                        BackupEventType.KeyExported,
                        $"{actor} exported the recovery key {key.Id}."
                    )
                );
            },
            ct
        );
        return key.Export();
    }
}
