using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Importing;
using Gantry.Model.NodeOperations;
using Gantry.Model.Notifications;
using Gantry.Model.Provisioning;
using Gantry.Model.Settings;
using Gantry.Model.Sources;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>Turns a restored store into that of a separate cluster, which cannot affect the original. Pure. See decision 0071.</summary>
internal static class CopyTransitions
{
    public static void Separate(Transaction tx, Dictionary<string, byte[]> keyFiles, ClusterId id, DateTimeOffset now)
    {
        var settings = tx.State.Settings;
        var copy = new ClusterCopy(settings.ClusterId, tx.State.GetBackupSettings().S3, IsPaused: true);
        tx.Put(
            settings with
            {
                ClusterId = id,
                Copy = copy,
                Name = null,
                CaRotation = null,
                RevokedNodes = null,
                IsAdminTokenRevoked = false,
            }
        );

        // The manager creates new ones, so neither the nodes nor the clients of the original trust it.
        foreach (var name in ClusterCaFiles.Names.Append(AdminToken.HashFile))
            keyFiles.Remove(name);
        RecoveryKeyFile.SetAside(keyFiles);
        CredentialRules.RemoveBuiltIn(tx);
        SeparateBackups(tx, copy);
        SeparateVolumes(tx);
        ForgetNodes(tx);
        StopWork(tx);
        tx.AddEvent(
            new ClusterEvent(
                now,
                RestoreEventType.Copied,
                $"Cluster {id} was created as a copy of cluster {copy.Original}."
            )
        );
    }

    /// <summary>Safe to repeat.</summary>
    public static ClusterCopy Resume(Transaction tx, Actor actor, DateTimeOffset now)
    {
        var copy = tx.State.Settings.Copy
            ?? throw ApiProblemFactory.CreateRefused("This cluster is not a copy, so nothing is paused.");
        if (copy.IsPaused)
            tx.AddEvent(
                actor.CreateEvent(now, RestoreEventType.CopyResumed, $"{actor} resumed {ClusterCopy.PausedWork}.")
            );
        copy = copy with { IsPaused = false };
        tx.Put(tx.State.Settings with { Copy = copy });
        return copy;
    }

    private static void SeparateBackups(Transaction tx, ClusterCopy copy)
    {
        var state = tx.State;
        tx.Put(state.GetBackupSettings() with { S3 = null, ExportedKeyId = null });
        tx.Remove(state.GetBackupStatus(BackupPlanId.Cluster));
        foreach (var repository in state.GetAll<BackupRepository>())
        {
            if (repository is { S3: { } s3, Original: null } && s3 == copy.S3)
                RestoredStorage.Replace(tx, repository, RepositoryProvider.ToOriginal(repository, copy));
            else
                tx.Remove(repository);
        }

        foreach (
            var backup in tx
                .State.GetAll<VolumeBackup>()
                .Where(b => tx.State.FindByName<BackupRepository>(b.Repository) is null)
        )
            BackupCatalog.Forget(tx, backup);
    }

    // The homes stay, so that a service waits for a restore instead of starting empty.
    private static void SeparateVolumes(Transaction tx)
    {
        foreach (var volume in tx.State.Volumes)
        {
            // A shared volume would be mounted from a node of the original.
            var next = volume with
            {
                Standby = null,
                Spec = volume.Spec.SharedOn is null ? volume.Spec : new VolumeSpec(volume.Name),
            };
            tx.Put(
                volume.Spec.SharedOn is { } name && tx.State.FindNode(name) is { } server
                    ? next.AddHome(server.Id, VolumeHomeState.Confirmed, [])
                    : next
            );
        }
    }

    private static void ForgetNodes(Transaction tx)
    {
        var state = tx.State;
        object[] forgotten =
        [
            .. state.Tasks,
            .. state.JobRuns.Where(run => !run.HasFinished),
            .. state.Nodes,
            .. state.JoinTokens,
            .. state.GetAll<NodeOperation>(),
            .. state.GetAll<ProvisionedResource>(),
            .. state.GetAll<StackImport>(),
        ];
        foreach (var stored in forgotten)
            tx.Remove(stored);
        foreach (var node in state.Nodes)
            tx.Remove(StoredObjectKey.FromImages(node.Id));
    }

    private static void StopWork(Transaction tx)
    {
        var state = tx.State;
        foreach (var stack in state.Stacks)
            tx.Put(stack with { IsStopped = true });
        foreach (var service in state.Services)
            tx.Put(
                service with
                {
                    IsStopped = true,
                    IsCronSuspended = service.FileSpec.Cron is not null,
                    IsRemoved = service.IsRemoved || service.OneOffOf is not null,
                }
            );
        foreach (var source in state.GetAll<GitSource>())
            tx.Put(source.SetPaused(true, source.UpdatedAt, source.PauseReason));
        foreach (var channel in state.GetAll<NotificationChannel>())
            tx.Put(channel with { Open = [], Queue = [] });
        foreach (var forwarding in state.GetAll<AuditForwarding>())
            tx.Remove(forwarding);
    }
}
