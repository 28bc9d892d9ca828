using System.Globalization;
using Gantry.Backup;
using Gantry.Host.Restic;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Repositories;

/// <summary>Keeps the list of good backups in the store equal to what the repositories have. See decision 0061.</summary>
/// <inheritdoc cref="RepositoryProvider" path="/remarks"/>
internal sealed class BackupCatalog(
    StateStore store,
    RepositoryProvider repositories,
    IdGenerator ids,
    MonotonicClock clock
) : IDisposable
{
    /// <summary>For <see cref="SyncAsync(OpenRepository, string?, CancellationToken)"/>: no backup runs.</summary>
    public const string AllServices = "*";

    private const int IdLength = 10;
    private const int MaxChangesPerCommit = 50;

    /// <summary>A listing must not be compared with a store that has changed since.</summary>
    private readonly SemaphoreSlim _lock = new(1);

    /// <summary>Returns the options of <c>restic backup</c> from which the backup is read back.</summary>
    public static List<string> GetOptions(VolumeBackup backup) =>
        [
            string.Create(
                CultureInfo.InvariantCulture,
                $"--time={backup.CreatedAt.UtcDateTime:yyyy-MM-dd HH:mm:ss.fffffff}"
            ),
            $"--tag={SnapshotTag.Backup}={backup.Id},{SnapshotTag.Service}={backup.Service}",
            $"--tag={SnapshotTag.Node}={backup.Node}{(backup.IsPerNode ? $",{SnapshotTag.PerNode}=true" : "")}",
            $"--tag={SnapshotTag.Lineages}={backup.GetVersion().Lineage}",
            .. backup.Image is null
                ? []
                : (string[])[$"--tag={SnapshotTag.Image}={backup.Image},{SnapshotTag.Revision}={backup.Revision}"],
            .. backup.Hostname is null ? (string[])[] : [$"--tag={SnapshotTag.Hostname}={backup.Hostname}"],
            .. backup.IsOfStackMoment ? [$"--tag={SnapshotTag.StackMoment}=true"] : (string[])[],
            .. backup.PrecedesUpgrade ? [$"--tag={SnapshotTag.BeforeUpgrade}=true"] : (string[])[],
        ];

    /// <summary>Takes a backup off the list, so that it no longer counts as the last good one.</summary>
    public static void Forget(Transaction tx, VolumeBackup backup)
    {
        tx.Remove(backup);
        if (tx.State.GetBackupStatus(backup.GetPlanId()).Locations.Contains(backup.Id))
            UpdateLastGood(tx, backup);
    }

    /// <summary>Describes a backup that begins now, and notes that its snapshots are not good yet.</summary>
    public async Task<VolumeBackup> BeginAsync(
        OpenRepository repository,
        BackupPlanId plan,
        NodeId node,
        CancellationToken ct
    )
    {
        var (id, record) = ($"{ids.CreateTaskId()}"[..IdLength], repository.Record);
        await repository.WriteLinesAsync(OpenRepository.Started, $"{id}.{plan}", [], ct);
        return new(
            id,
            record.Name,
            record.Stack,
            plan.ToString(),
            clock.Wall.GetUtcNow(),
            store.Current.GetNodeName(node),
            Snapshots: []
        );
    }

    /// <summary>Marks a backup as good, after all its snapshots were made.</summary>
    /// <param name="volumes">What it must have.</param>
    public Task CommitAsync(
        OpenRepository repository,
        VolumeBackup backup,
        IEnumerable<string> volumes,
        VolumeBackupPolicy policy,
        CancellationToken ct
    ) =>
        RunLockedAsync(
            async () =>
            {
                var made = (await repository.Restic.ListSnapshotsAsync(ct)).FindAll(snapshot =>
                    snapshot.FindTag(SnapshotTag.Backup) == backup.Id
                );
                var areDrafts = made.ToLookup(snapshot => IsDraft(snapshot, made));
                List<ResticSnapshot> parts = [.. areDrafts[false]];
                if (!AreAsRequested(parts, backup, volumes))
                    throw new BackupException(
                        $"The node has reported success, but {repository.Record.Location} lacks its snapshots. Check that the node and the manager reach the same storage."
                    );
                var good = Read(repository.Record, backup.Id, parts);
                var previous = BackupRetention.FindPrevious(store.Current.GetAll<VolumeBackup>(), good);
                good = good with
                {
                    IsPinned = backup.IsPinned,
                    Term = RetentionTerm.Continue(previous?.Term, policy, good.CreatedAt),
                };
                await AddHoldsAsync(repository, good, previous, ct);
                await repository.WriteLinesAsync(OpenRepository.Complete, backup.Id, parts.Select(part => part.Id), ct);
                await store.UpdateAsync(tx => tx.Put(CountDrafts(good, areDrafts[true])), ct);
                await repository.DeleteAsync(OpenRepository.Snapshots, areDrafts[true].Select(draft => draft.Id), ct);
                await repository.DeleteAsync(OpenRepository.Started, [$"{backup.Id}.{backup.Service}"], ct);
            },
            ct
        );

    /// <summary>
    /// Whether a node has made exactly the snapshots of this backup. It must not be able to pass its data off as another
    /// stack's, or as that of another time.
    /// </summary>
    public static bool AreAsRequested(List<ResticSnapshot> parts, VolumeBackup backup, IEnumerable<string> volumes)
    {
        var madeVolumes = parts.Select(part => part.Hostname ?? "").Order(StringComparer.Ordinal);
        if (!madeVolumes.SequenceEqual(volumes.Order(StringComparer.Ordinal)))
            return false;
        return parts.TrueForAll(part =>
            part.Time == backup.CreatedAt && part.FindTag(SnapshotTag.Service) == backup.Service
        );
    }

    /// <summary>Reads the current repositories of some stacks, which after a restore have backups that the store lacks.</summary>
    public async Task SyncAsync(IEnumerable<string> stacks, CancellationToken ct)
    {
        foreach (var stack in stacks)
        {
            using var original = await repositories.FindOriginalAsync(stack, ct);
            if (original is not null)
                await SyncAsync(original, idle: null, ct);
            using var repository = await repositories.FindCurrentAsync(stack, ct);
            if (repository is not null)
                await SyncAsync(repository, idle: null, ct);
            else
                await RunLockedAsync(() => ReplaceAsync(repositories.GetCurrentName(store.Current, stack), [], ct), ct);
        }
    }

    /// <param name="idle">A service of which no backup runs: what its failed runs have left is deleted. Null for none.</param>
    public Task SyncAsync(OpenRepository repository, string? idle, CancellationToken ct) =>
        RunLockedAsync(
            async () =>
            {
                var complete = await repository.ListAsync(OpenRepository.Complete, ct);
                var stored = await repository.ListAsync(OpenRepository.Snapshots, ct);
                var failed = (await repository.ListAsync(OpenRepository.Started, ct))
                    .Where(name => idle == AllServices || name.Split('.', 2)[^1] == idle)
                    .ToList();

                var good = store
                    .Current.GetAll<VolumeBackup>()
                    .Where(b => b.Repository == repository.Record.Name && b.Snapshots.All(s => stored.Contains(s.Id)))
                    .ToList();
                var unknown = complete.Except(good.Select(backup => backup.Id)).ToList();
                var snapshots = unknown.Count + failed.Count == 0 ? [] : await repository.Restic.ListSnapshotsAsync(ct);
                foreach (var id in unknown)
                {
                    var listed = await repository.ReadLinesAsync(OpenRepository.Complete, id, ct);
                    if (
                        snapshots.FindAll(snapshot => listed.Contains(snapshot.Id)) is [_, ..] parts
                        && parts.Count == listed.Length
                    )
                        good.Add(Read(repository.Record, id, parts));
                }

                await ReplaceAsync(repository.Record.Name, good, ct);
                await ReadHoldsAsync(repository, good, ct);
                var failedIds = failed.Select(name => name.Split('.')[0]).Except(complete).ToList();
                var leftovers = snapshots.Where(snapshot =>
                    failedIds.Contains(snapshot.FindTag(SnapshotTag.Backup) ?? "")
                );
                await repository.DeleteAsync(OpenRepository.Snapshots, leftovers.Select(snapshot => snapshot.Id), ct);
                await repository.DeleteAsync(OpenRepository.Started, failed, ct);
            },
            ct
        );

    /// <summary>Removes the backups that a new one displaces. In a damaged repository, an older one may be the only one that is whole.</summary>
    /// <param name="isApproved">See <see cref="BackupRetention.IsApproved"/>.</param>
    public Task ExpireAsync(OpenRepository repository, string added, bool isApproved, CancellationToken ct) =>
        RunLockedAsync(
            async () =>
            {
                var state = store.Current;
                // A restore or a drill may be about to read one of them. The next backup catches up.
                var isRead = state
                    .FindRepositoryUsers(repository.Record.Stack)
                    .Any(o =>
                        o.Type
                            is NodeOperationType.RestoreVolumes
                                or NodeOperationType.DrillBackup
                                or NodeOperationType.LoadDump
                    );
                if (isRead || repository.Record.IsDamaged || state.FindBackup(added) is not { } backup)
                    return;
                foreach (
                    var expired in BackupRetention.FindExpired(
                        state.GetAll<VolumeBackup>(),
                        backup,
                        isApproved,
                        state.Settings.Restore
                    )
                )
                {
                    var message = $"Backup {expired.Id} of {expired.Service}, from {expired.CreatedAt:u}, has expired.";
                    await store.UpdateAsync(
                        tx =>
                            tx.AddEvent(
                                new ClusterEvent(clock.GetUtcNow(), BackupEventType.Expired, message)
                                {
                                    Stack = expired.Stack,
                                }
                            ),
                        ct
                    );
                    await DeleteAsync(repository, expired, ct);
                }
            },
            ct
        );

    /// <summary>Removes a backup. The next maintenance frees its space.</summary>
    public Task RemoveAsync(OpenRepository repository, VolumeBackup backup, CancellationToken ct) =>
        RunLockedAsync(() => DeleteAsync(repository, backup, ct), ct);

    /// <summary>Adds a hold to a backup or removes it, and records the event.</summary>
    /// <param name="repository">Null to change only the store, for a repository in which no backup expires now.</param>
    public Task SetHoldAsync(
        OpenRepository? repository,
        VolumeBackup backup,
        BackupHold hold,
        bool holds,
        ClusterEvent recorded,
        CancellationToken ct
    ) => RunLockedAsync(() => WriteHoldAsync(repository, backup, hold, holds, recorded, ct), ct);

    public void Dispose() => _lock.Dispose();

    private static Task DeleteHoldsAsync(
        OpenRepository repository,
        VolumeBackup backup,
        BackupHold[] holds,
        CancellationToken ct
    ) => repository.DeleteAsync(OpenRepository.Holds, holds.Select(hold => hold.GetFileName(backup)), ct);

    // A drill may have changed the record since it was read.
    private static void Update(Transaction tx, string id, Func<VolumeBackup, VolumeBackup> change)
    {
        if (tx.State.FindBackup(id) is { } current)
            tx.Put(change(current));
    }

    // Most of what a backup adds can come with its drafts.
    private static VolumeBackup CountDrafts(VolumeBackup backup, IEnumerable<ResticSnapshot> drafts)
    {
        var added = drafts.Select(ToSnapshot).ToLookup(draft => draft.Volume, draft => draft.AddedBytes);
        return backup with
        {
            Snapshots = [.. backup.Snapshots.Select(s => s with { AddedBytes = s.AddedBytes + added[s.Volume].Sum() })],
        };
    }

    private static bool IsDraft(ResticSnapshot snapshot, List<ResticSnapshot> backup) =>
        snapshot.FindTag(SnapshotTag.Kind) == SnapshotTag.Draft
        || (
            snapshot.FindTag(SnapshotTag.Idle) is not null
            && backup.Exists(other =>
                other.FindTag(SnapshotTag.Kind) == SnapshotTag.Volume && other.FindTag(SnapshotTag.Idle) is null
            )
        );

    private static void Add(Transaction tx, VolumeBackup backup)
    {
        tx.Put(backup);
        if (!(backup.CreatedAt <= tx.State.GetBackupStatus(backup.GetPlanId()).LastSuccessAt))
            UpdateLastGood(tx, backup);
    }

    /// <summary>Makes the status of a service name the newest backup that there is of the volumes in this one.</summary>
    private static void UpdateLastGood(Transaction tx, VolumeBackup changed)
    {
        // The status of the cluster names files, not the backups of its images.
        if (changed.GetPlanId() == BackupPlanId.Cluster)
            return;
        var status = tx.State.GetBackupStatus(changed.GetPlanId());
        var newest = tx.State.GetAll<VolumeBackup>().Where(changed.HasSameVolumes).MaxBy(backup => backup.CreatedAt);
        var last = status
            .Locations.Select(tx.State.FindBackup)
            .Where(backup => backup?.HasSameVolumes(changed) is false)
            .Append(newest)
            .OfType<VolumeBackup>()
            .ToList();
        tx.Put(
            status with
            {
                Locations = last.ConvertAll(backup => backup.Id),
                LastSuccessAt = newest is null ? null : last.Min(backup => backup.CreatedAt),
            }
        );
    }

    private static VolumeBackup Read(BackupRepository repository, string id, List<ResticSnapshot> parts) =>
        new(
            id,
            repository.Name,
            repository.Stack,
            parts[0].FindTag(SnapshotTag.Service) ?? "",
            parts[0].Time,
            parts[0].FindTag(SnapshotTag.Node) ?? "",
            [.. parts.Select(ToSnapshot).OrderBy(snapshot => snapshot.Volume, StringComparer.Ordinal)]
        )
        {
            Image = parts[0].FindTag(SnapshotTag.Image),
            Revision = int.TryParse(parts[0].FindTag(SnapshotTag.Revision), out var revision) ? revision : 0,
            Hostname = parts[0].FindTag(SnapshotTag.Hostname),
            Lineages = SnapshotTag.ParseLineages(parts[0].FindTag(SnapshotTag.Lineages)),
            IsPerNode = parts[0].FindTag(SnapshotTag.PerNode) is not null,
            IsOfStackMoment = parts[0].FindTag(SnapshotTag.StackMoment) is not null,
            PrecedesUpgrade = parts[0].FindTag(SnapshotTag.BeforeUpgrade) is not null,
        };

    private static BackupSnapshot ToSnapshot(ResticSnapshot snapshot)
    {
        var (files, bytes, addedBytes) = snapshot.Summary ?? new(0, 0, 0);
        return new BackupSnapshot(snapshot.Hostname ?? "", snapshot.Id, files, bytes, addedBytes)
        {
            IsDump = snapshot.FindTag(SnapshotTag.Kind) == SnapshotTag.Dump,
        };
    }

    // Before the backup counts, so that no crash leaves it without them.
    private async Task AddHoldsAsync(
        OpenRepository repository,
        VolumeBackup added,
        VolumeBackup? previous,
        CancellationToken ct
    )
    {
        if (added.IsPinned)
            await repository.WriteLinesAsync(OpenRepository.Holds, BackupHold.Pin.GetFileName(added), [], ct);
        if (added.Stack == BackupRepository.Registry)
            return;
        VolumeBackup?[] earlier =
        [
            previous,
            BackupRetention.FindPreviousAnywhere(store.Current.GetAll<VolumeBackup>(), added),
        ];
        foreach (var before in earlier.OfType<VolumeBackup>().DistinctBy(backup => backup.Id))
        {
            if (BackupRetention.DescribeShrink(before, added) is { } shrink)
                await WriteHoldAsync(
                    before.Repository == added.Repository ? repository : null,
                    before,
                    BackupHold.Shrink,
                    holds: true,
                    new ClusterEvent(clock.GetUtcNow(), BackupEventType.Shrunk, shrink),
                    ct
                );
        }
    }

    private async Task WriteHoldAsync(
        OpenRepository? repository,
        VolumeBackup backup,
        BackupHold hold,
        bool holds,
        ClusterEvent recorded,
        CancellationToken ct
    )
    {
        if (store.Current.FindBackup(backup.Id) is null)
            throw new BackupException($"Backup {backup.Id} has just expired, or was removed.");
        if (repository is not null && holds)
            await repository.WriteLinesAsync(OpenRepository.Holds, hold.GetFileName(backup), [], ct);
        else if (repository is not null)
            await DeleteHoldsAsync(repository, backup, [hold], ct);
        await store.UpdateAsync(
            tx =>
            {
                Update(tx, backup.Id, current => hold.Set(current, holds));
                tx.AddEvent(recorded with { Stack = backup.Stack });
            },
            ct
        );
    }

    private async Task ReadHoldsAsync(OpenRepository repository, List<VolumeBackup> backups, CancellationToken ct)
    {
        var files = await repository.ListAsync(OpenRepository.Holds, ct);

        // A shrink that a backup in another repository has shown is only in the store.
        if (repository.Record.Name != repositories.GetCurrentName(store.Current, repository.Record.Stack))
            files.UnionWith(backups.Where(backup => backup.PrecedesShrink).Select(BackupHold.Shrink.GetFileName));
        foreach (var changed in backups.Where(backup => BackupHold.Apply(backup, files) != backup))
            await store.UpdateAsync(tx => Update(tx, changed.Id, current => BackupHold.Apply(current, files)), ct);
    }

    private async Task DeleteAsync(OpenRepository repository, VolumeBackup backup, CancellationToken ct)
    {
        await store.UpdateAsync(tx => Forget(tx, backup), ct);
        await repository.DeleteAsync(OpenRepository.Snapshots, backup.Snapshots.Select(s => s.Id), ct);
        await repository.DeleteAsync(OpenRepository.Complete, [backup.Id], ct);
        await DeleteHoldsAsync(repository, backup, [BackupHold.Pin, BackupHold.Shrink], ct);
    }

    private async Task ReplaceAsync(string repository, List<VolumeBackup> found, CancellationToken ct)
    {
        var known = store.Current.GetAll<VolumeBackup>().Where(backup => backup.Repository == repository).ToList();
        foreach (var added in found.ExceptBy(known.Select(b => b.Id), b => b.Id).Chunk(MaxChangesPerCommit))
            await store.UpdateAsync(tx => Array.ForEach(added, backup => Add(tx, backup)), ct);
        foreach (var missing in known.ExceptBy(found.Select(b => b.Id), b => b.Id).Chunk(MaxChangesPerCommit))
            await store.UpdateAsync(tx => RecordMissing(tx, missing), ct);
    }

    private void RecordMissing(Transaction tx, VolumeBackup[] missing)
    {
        var message =
            $"These backups are no longer in {tx.State.GetRepository(missing[0]).Location}: {string.Join(", ", missing.Select(b => b.Id))}.";
        tx.AddEvent(new ClusterEvent(clock.GetUtcNow(), BackupEventType.Missing, message) { Stack = missing[0].Stack });
        foreach (var backup in missing)
        {
            // This makes the next backup due soon.
            if (
                tx.State.GetBackupStatus(backup.GetPlanId()) is { IsRunning: false } status
                && status.Locations.Contains(backup.Id)
            )
                tx.Put(status with { Problem = message });
            Forget(tx, backup);
        }
    }

    private async Task RunLockedAsync(Func<Task> work, CancellationToken ct)
    {
        await _lock.WaitAsync(ct);
        try
        {
            await work();
        }
        finally
        {
            _lock.Release();
        }
    }
}
