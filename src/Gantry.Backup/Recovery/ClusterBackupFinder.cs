using Gantry.Backup.Archive;
using Gantry.Backup.Storage;
using Gantry.Model.Backups;
using Gantry.Model.Ids;

namespace Gantry.Backup.Recovery;

/// <summary>Finds the cluster backup that a location stands for. Methods throw <see cref="BackupException"/>.</summary>
/// <param name="key">Selects among several clusters; null if it is not known.</param>
/// <param name="warn">Is told of each backup that is skipped.</param>
public sealed class ClusterBackupFinder(RecoveryKey? key, Action<string> warn)
{
    /// <param name="address">One backup, or a bucket or prefix with scheduled ones anywhere below it.</param>
    public async Task<RestoreSource> FindAsync(S3Address address, S3Credentials credentials, CancellationToken ct)
    {
        using var storage = new S3BackupStorage(address, credentials);
        var newest = address.Url.EndsWith(ClusterArchive.Extension, StringComparison.Ordinal)
            ? null
            : await FindNewestAsync(storage, ct);
        if (newest is null && address.Split().Key is "" or [.., '/'])
            throw new BackupException($"{address.Url} has no cluster backup. Check the bucket and the prefix.");
        var (location, archive) = newest ?? (address.Url, await ReadAsync(storage, ct));
        return new RestoreSource(archive)
        {
            // The newest backup is another one at each start, so an option that was left in a unit file would restore again.
            Identity = newest is null
                ? archive.Checksum
                : StableHash.ComputeSha256Hex($"{address.Url} {archive.Manifest.ClusterId}"),
            Storage = FindCluster(location) is null
                ? null
                : (address with { Url = string.Join('/', location.Split('/')[..^3]) }, credentials),
        };
    }

    /// <returns>The newest intact backup of the one cluster that has the key; null if there is no scheduled backup.</returns>
    public async Task<(string Location, ClusterArchive Archive)?> FindNewestAsync(
        IBackupStorage storage,
        CancellationToken ct
    )
    {
        var found = new List<(string Location, ClusterArchive Archive)>();
        var clusters = (await ListCandidatesAsync(storage, ct)).GroupBy(
            file => FindCluster(storage.GetLocation(file.Path)),
            file => file.Path
        );
        foreach (var paths in clusters.Where(cluster => cluster.Key is not null))
        {
            if (await FindIntactAsync(storage, paths, ct) is { } backup)
                found.Add(backup);
        }

        if (found is [])
            return null;
        var opened = found.FindAll(backup => key is null || backup.Archive.Manifest.RecoveryKeyId == key.Id);
        if (opened is [var only])
            return only;
        var locations = string.Join(", ", found.Select(backup => backup.Location));
        throw new BackupException(
            opened is []
                ? $"The recovery key opens none of the newest backups: {locations}. Use the key that 'gantry backup key' printed last."
                : $"There are backups of several clusters: {locations}. Name one of these."
        );
    }

    // The repositories of volumes have thousands of files for each backup of the cluster.
    private static async Task<IEnumerable<StoredBackup>> ListCandidatesAsync(
        IBackupStorage storage,
        CancellationToken ct
    )
    {
        var folders = await storage.ListFoldersAsync("", ct);
        var isStorageOfCluster =
            folders.Contains(BackupRepository.RootFolder) && folders.Any(folder => RandomId.TryParse(folder, out _));
        if (!isStorageOfCluster)
            return await storage.ListAsync("", ct);
        var lists = await Task.WhenAll(
            folders.Except([BackupRepository.RootFolder]).Select(folder => storage.ListAsync(folder, ct))
        );
        return lists.SelectMany(files => files);
    }

    /// <returns>Null unless the location ends in <c>CLUSTER_ID/cluster/TIME.backup</c>.</returns>
    private static string? FindCluster(string location) =>
        location.Split('/') is [.., var id, BackupStatus.Cluster, var file]
        && RandomId.TryParse(id, out _)
        && BackupSeries.ParseTime(file) is not null
            ? id
            : null;

    private static async Task<ClusterArchive> ReadAsync(S3BackupStorage storage, CancellationToken ct)
    {
        await using var stream = await storage.OpenAsync("", ct);
        return await ClusterArchive.ReadAsync(stream, ct);
    }

    private async Task<(string Location, ClusterArchive Archive)?> FindIntactAsync(
        IBackupStorage storage,
        IEnumerable<string> paths,
        CancellationToken ct
    )
    {
        foreach (var path in paths.OrderByDescending(BackupSeries.ParseTime))
        {
            // A request that fails is no reason to go further back in time.
            await using var stream = await storage.OpenAsync(path, ct);
            try
            {
                return (storage.GetLocation(path), await ClusterArchive.ReadAsync(stream, ct));
            }
            catch (BackupException ex)
            {
                warn($"Skipping {storage.GetLocation(path)}: {ex.Message}");
            }
        }

        return null;
    }
}
