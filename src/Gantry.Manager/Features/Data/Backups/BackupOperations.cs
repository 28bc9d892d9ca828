using Gantry.Backup.Archive;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Requests and downloads backups, and exports and changes the recovery key. Each leaves an event.</summary>
internal sealed class BackupOperations(
    StateStore store,
    ClusterArchiveBuilder builder,
    RecoveryKeyFile recoveryKey,
    TimeProvider time
)
{
    /// <summary>Makes a scheduled backup, or its drill, due now.</summary>
    public ValueTask<BackupItem> RequestAsync(
        string name,
        bool isDrill,
        bool pins,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
            {
                var names = isDrill
                    ? BackupRequests.RequestDrill(tx, name)
                    : BackupRequests.RequestBackups(tx, name, pins);
                RecordEvent(
                    tx,
                    call.Actor,
                    BackupEventType.Requested,
                    $"requested a {(isDrill ? "drill" : "backup")} of {name}",
                    FindStack(tx.State, names[0])
                );
                return ToItem(tx.State, names[0]) with { Requested = names };
            },
            call.IsDryRun,
            ct
        );

    /// <summary>Replaces the recovery key, and requests the work that gives the stored backups the new one.</summary>
    /// <returns>The new key; empty for a dry run.</returns>
    public async Task<string> RotateKeyAsync(RequestContext call, CancellationToken ct)
    {
        ApiProblemFactory.ThrowIfRestoring(store.Current);
        if (recoveryKey.FindPrevious() is not null)
            throw ApiProblemFactory.CreateRefused(
                "The cluster's backups still have the key before the last change. Run 'gantry backup run' first."
            );
        var key = call.IsDryRun ? null : recoveryKey.Rotate();
        return await store.UpdateAsync(
            tx =>
            {
                tx.RequestRun(BackupPlanId.Cluster);
                foreach (var repository in tx.State.GetAll<BackupRepository>().ToList())
                    tx.RequestCheck(repository.Name);
                RecordEvent(tx, call.Actor, BackupEventType.KeyRotated, $"replaced the recovery key with {key?.Id}");
                tx.Put(tx.State.GetBackupSettings() with { ExportedKeyId = key?.Id });
                return key?.Export() ?? "";
            },
            call.IsDryRun,
            ct
        );
    }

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
                    tx.Put(tx.State.GetBackupStatus(BackupPlanId.Cluster) with { LastDownloadAt = now });
                    RecordEvent(tx, actor, BackupEventType.Downloaded, "downloaded a backup of the cluster");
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
                RecordEvent(tx, actor, BackupEventType.KeyExported, $"exported the recovery key {key.Id}");
            },
            ct
        );
        return key.Export();
    }

    private void RecordEvent(Transaction tx, Actor actor, string type, string action, string? stack = null) =>
        tx.AddEvent(actor.CreateEvent(time.GetUtcNow(), type, $"{actor} {action}.") with { Stack = stack });

    private static string? FindStack(Snapshot state, string plan) =>
        state.Services.FirstOrDefault(service => service.FullName == BackupPlanId.Parse(plan).Target)?.Stack;

    private BackupItem ToItem(Snapshot state, string name) =>
        BackupItemMapper.ToItem(state, BackupPlan.FindAll(state).First(plan => plan.Name == name), time.GetUtcNow());
}
