using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Manager.Leadership;
using Gantry.Model.Events;
using Gantry.Model.Managers;
using Gantry.Model.Migrations;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>
/// Saves the converted objects and the new data version, once no manager can return to a binary that would refuse
/// them. See decision 0093.
/// </summary>
internal sealed class DataMigrationLoop(
    StateStore store,
    MigrationBackup backup,
    LocalManager local,
    ManagerHealthTracker managers,
    TimeProvider time,
    ILogger<DataMigrationLoop> log
) : LeaderLoop(time, log)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BackupRetryDelay = TimeSpan.FromMinutes(1);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (store.Current.DataVersion < DataFormat.Current.Version)
        {
            if (!CanMigrate(store.Current))
            {
                await Task.Delay(PollInterval, Time, leadership);
                continue;
            }

            await backup.SaveIfNeededAsync(leadership);
            if (backup.Location is { } location)
                await store.UpdateAsync(tx => SaveNextPart(tx, location), leadership);
            else
                await Task.Delay(BackupRetryDelay, Time, leadership);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, Time, leadership);
    }

    private bool CanMigrate(Snapshot state) =>
        !state.Settings.IsRestoring && !local.IsOnTrial && state.GetMembers().All(HasInstalledNewBinary);

    private bool HasInstalledNewBinary(ManagerMember member) =>
        managers.FindPing(member.NodeId) is { IsOnTrial: false } ping && ping.DataVersion >= DataFormat.Current.Version;

    // The version comes last. After a crash, the next leader converts whatever is left.
    private void SaveNextPart(Transaction tx, string backupLocation)
    {
        if (!CanMigrate(tx.Base))
            return;

        foreach (var key in store.Converted.ListUnsaved(tx.Base))
        {
            if (tx.IsFull)
                return;
            tx.Rewrite(key);
        }

        var version = DataFormat.Current.Version;
        tx.Put(new StoredDataVersion(version));
        tx.AddEvent(
            new ClusterEvent(
                Time.GetUtcNow(),
                UpgradeEventType.DataMigrated,
                $"Migrated the store from data version {tx.Base.DataVersion} to {version}. Earlier releases can restore {backupLocation}."
            )
        );
    }
}
