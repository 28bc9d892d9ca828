using Gantry.Host.Restic;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Repositories;

/// <summary>Saves the cluster's images and project files in S3 with each cluster backup, and gets them back after a restore.</summary>
/// <inheritdoc cref="RepositoryProvider" path="/remarks"/>
internal sealed class RegistryBackups(
    StateStore store,
    BlobStore blobs,
    RepositoryProvider repositories,
    BackupCatalog catalog,
    ServerRuntimeStatus server
)
{
    /// <summary>Does nothing without S3: on the manager's disk, the copy would be lost with the original.</summary>
    /// <param name="since">When the first attempt began. If an earlier attempt has made a backup, none is added.</param>
    public async Task BackUpAsync(DateTimeOffset since, DateTimeOffset now, int keep, CancellationToken ct)
    {
        if (store.Current.GetBackupSettings().S3 is null || blobs.ListDigests().Count == 0)
            return;
        using var repository = await repositories.OpenCurrentAsync(BackupRepository.Registry, ct);
        await catalog.SyncAsync(repository, idle: BackupStatus.Cluster, ct);
        await repository.RemoveStaleLocksAsync(now, ct);
        var latest = List(repository).LastOrDefault(earlier => earlier.CreatedAt <= now);
        if (latest?.CreatedAt >= since)
            return;
        var backup = await catalog.BeginAsync(repository, BackupPlanId.Cluster, server.NodeId() ?? default, ct);

        // Blobs never change, so their times can be trusted.
        List<string> options = [.. BackupCatalog.GetOptions(backup), $"--host={BlobStore.FolderName}"];
        if (latest is not null)
            options.Add($"--parent={latest.Snapshots[0].Id}");
        var restic = repository.Restic with
        {
            IsLowPriority = true,
            Repository = repository.Restic.Repository with
            {
                UploadBytesPerSecond = store.Current.GetBackupSettings().UploadBytesPerSecond,
            },
        };
        await restic.BackUpAsync(blobs.Folder, view: null, options, ct);
        await catalog.CommitAsync(repository, backup, [BlobStore.FolderName], new VolumeBackupPolicy(Keep: keep), ct);
        await catalog.ExpireAsync(repository, backup.Id, isApproved: true, ct);
    }

    /// <summary>Downloads the blobs that the restored state refers to, and that this manager lacks.</summary>
    /// <param name="restoredAt">When the restored cluster backup was made. The backups around that time have its blobs.</param>
    public async Task RestoreAsync(DateTimeOffset restoredAt, CancellationToken ct)
    {
        if ((store.Current.GetBackupSettings().S3 ?? store.Current.Settings.Copy?.S3) is null || FindMissing() is [])
            return;
        using var repository = await repositories.FindCurrentAsync(BackupRepository.Registry, ct)
            ?? await repositories.FindOriginalAsync(BackupRepository.Registry, ct);
        if (repository is null)
            return;
        await catalog.SyncAsync(repository, idle: null, ct);
        var sides = List(repository).ToLookup(backup => backup.CreatedAt >= restoredAt);
        foreach (var backup in sides[true].Take(1).Concat(sides[false].TakeLast(1)))
            await DownloadAsync(repository.Restic, backup.Snapshots[0].Id, FindMissing(), ct);
    }

    private List<string> FindMissing() =>
        [.. store.Current.GetReferencedBlobs().Where(digest => !blobs.Contains(digest))];

    private IEnumerable<VolumeBackup> List(OpenRepository repository) =>
        store
            .Current.GetAll<VolumeBackup>()
            .Where(backup => backup.Repository == repository.Record.Name)
            .OrderBy(backup => backup.CreatedAt);

    private async Task DownloadAsync(ResticClient restic, string snapshot, List<string> digests, CancellationToken ct)
    {
        if (digests is [])
            return;
        var folder = Directory.CreateDirectory(Path.Combine(restic.WorkFolder, Path.GetRandomFileName()));
        try
        {
            var (list, files) = (
                Path.Combine(folder.FullName, "wanted"),
                digests.ToDictionary(digest => digest.Split(':')[1])
            );
            await File.WriteAllLinesAsync(list, files.Keys, ct);
            await restic.RestoreAsync(snapshot, folder.FullName, [$"--include-file={list}"], ct);
            foreach (var file in folder.GetDirectories().SelectMany(inner => inner.GetFiles()))
            {
                await using var content = file.OpenRead();
                file.Delete();
                await blobs.CopyAsync(files[file.Name], content, ct);
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
