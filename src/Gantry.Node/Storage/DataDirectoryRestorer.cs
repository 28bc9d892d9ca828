using System.Text;
using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Backup.Recovery;
using Gantry.Backup.Storage;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.RestoreReview;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Settings;
using Gantry.Nodes.Settings;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Sqlite;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Storage;

/// <summary>Replaces the store and the keys in a data directory with those of a backup. The old ones are kept.</summary>
/// <param name="version">The version of Gantry. Backups of later versions are refused.</param>
internal sealed partial class DataDirectoryRestorer(
    string dataDirectory,
    string version,
    TimeProvider time,
    ILogger log
)
{
    /// <summary>Exists while the directory has a mix of old and new files.</summary>
    private const string MarkerFile = "restore.incomplete";

    private const string FormerRestoreFile = "restored.sha256";
    private const string StagingFolder = "restore.new";

    public static readonly string[] StoreFiles =
    [
        ServerSettings.StoreFile,
        $"{ServerSettings.StoreFile}-wal",
        $"{ServerSettings.StoreFile}-shm",
    ];

    /// <summary>The name of this machine. If a manager in the backup has it, the machine takes its place.</summary>
    public string NodeName { get; init; } = "";

    /// <summary>Null if the server runs no worker.</summary>
    public IEngine? Engine { get; init; }

    private string StorePath => Path.Combine(dataDirectory, ServerSettings.StoreFile);

    private string MarkerPath => Path.Combine(dataDirectory, MarkerFile);

    /// <exception cref="NodeException">A restore was interrupted.</exception>
    public void ThrowIfIncomplete()
    {
        if (File.Exists(MarkerPath))
            throw new NodeException(
                NodeFailure.StoreRefused,
                $"A restore into {dataDirectory} was interrupted.",
                "Start the server with --restore again."
            );
    }

    /// <returns>How to restore the newest intact local backup; null if there is none.</returns>
    public async Task<string?> FindRestoreHintAsync(CancellationToken ct)
    {
        var storage = FolderBackupStorage.FromDataDirectory(dataDirectory);
        var files = (await storage.ListAsync("", ct)).Select(backup => storage.GetLocation(backup.Path));
        foreach (var file in files.OrderByDescending(BackupSeries.ParseTime))
        {
            if (
                await ClusterArchive.FindManifestAsync(file, ct) is { } manifest
                && manifest.FindVersionProblem(version) is null
            )
                return $"The newest intact backup on this machine is from {manifest.CreatedAt:u}. To restore it, start the server with --restore {file}";
        }

        return null;
    }

    /// <summary>Safe to repeat: a backup that the store was last restored from is not restored again.</summary>
    /// <param name="key">Null to use the recovery key in the data directory.</param>
    /// <exception cref="NodeException">The backup or the directory cannot be used.</exception>
    public async Task RestoreAsync(RestoreSource source, RecoveryKey? key, CancellationToken ct)
    {
        try
        {
            var existing = await LoadExistingAsync(ct);
            if (FindStoreRestoredFrom(source.Identity, existing) is { } store)
            {
                LogAlreadyRestored(store);
                return;
            }

            // A recovery is for a machine that has lost the cluster. It must not replace a store that is newer than the backup.
            if (source.RecoversData && HasCluster(source.Archive.Manifest.ClusterId, existing))
                return;

            using var workerLock = await WorkerSingleInstanceLock.AcquireAsync(dataDirectory, TimeSpan.Zero, time, ct);
            using var storeLock = DatabaseFile.Acquire(StorePath);
            var worker = new NodeCredentialsStore(dataDirectory).Read();
            ThrowIfUnsuitable(source, existing, worker);
            if (source.IsCopy && Engine is not null)
                await ThrowIfSharedAsync(Engine, source.Archive.Manifest.ClusterId, ct);
            await ReplaceAsync(source, key ?? GetLocalKey(), existing, worker, ct);
        }
        catch (Exception ex) when (IsExpected(ex))
        {
            throw new NodeException(
                NodeFailure.StoreRefused,
                $"Cannot restore the backup: {ex.Message}",
                File.Exists(MarkerPath) ? "Start the server with --restore again." : "Nothing was changed.",
                ex
            );
        }
    }

    /// <summary>
    /// Call this before a store is given up. A <c>--restore</c> that was left in a unit file must stay without effect.
    /// </summary>
    public void RememberRestore()
    {
        if (EtcdStoreMarker.Read(dataDirectory)?.BackupChecksum is { } checksum)
            DurableFile.Write(Path.Combine(dataDirectory, FormerRestoreFile), Encoding.ASCII.GetBytes(checksum));
    }

    /// <returns>The file of the store, if that was last restored from this backup; otherwise null.</returns>
    private string? FindStoreRestoredFrom(string identity, Snapshot? existing)
    {
        var former = Path.Combine(dataDirectory, FormerRestoreFile);
        if (File.Exists(former) && File.ReadAllText(former) == identity)
            return former;
        var (file, checksum) = EtcdStoreMarker.Read(dataDirectory) is { } etcd
            ? (EtcdStoreMarker.FileName, etcd.BackupChecksum)
            : (ServerSettings.StoreFile, existing?.Settings.Restore?.BackupChecksum);
        return checksum == identity && !File.Exists(MarkerPath) ? Path.Combine(dataDirectory, file) : null;
    }

    private bool HasCluster(string id, Snapshot? existing) =>
        !File.Exists(MarkerPath)
        && id == (EtcdStoreMarker.Read(dataDirectory)?.ClusterId ?? existing?.Settings.ClusterId.ToString());

    private static bool IsExpected(Exception ex) =>
        ex
            is BackupException
                or EngineException
                or RegistryException
                or StoreOpenException
                or StoreUnavailableException
                or IOException
                or InvalidDataException;

    /// <returns>Null if the store is missing, empty or damaged.</returns>
    private async Task<Snapshot?> LoadExistingAsync(CancellationToken ct)
    {
        try
        {
            await using var backend = new SqliteBackend(StorePath);
            return File.Exists(StorePath) && await backend.LoadAsync(ct) is { Objects.Count: > 0 } stored
                ? stored.ToSnapshot()
                : null;
        }
        catch (StoreOpenException ex) when (!ex.IsInUse)
        {
            return null;
        }
    }

    private void ThrowIfUnsuitable(RestoreSource source, Snapshot? existing, NodeCredentials? worker)
    {
        var manifest = source.Archive.Manifest;
        if (manifest.FindVersionProblem(version) is { } problem)
            throw new BackupException(problem);

        if (FindOwner(manifest, existing, worker) is not { } owner)
            return;
        if (source.IsCopy)
            throw new BackupException(
                $"A copy needs a machine of its own, but {dataDirectory} belongs to cluster {owner}."
            );
        if (owner != manifest.ClusterId)
            throw new BackupException(
                $"It is a backup of cluster {manifest.ClusterId}, but {dataDirectory} belongs to cluster {owner}. Use another machine, or move that directory away."
            );
    }

    // The copy would restore into the original's volumes, which have the same names.
    private static async Task ThrowIfSharedAsync(IEngine engine, string original, CancellationToken ct)
    {
        var filter = EngineObjectFilter.FromLabel($"{GantryObjectLabels.Cluster}={original}");
        var containers = await engine.Containers.ListAsync(filter, all: true, ct);
        var volumes = await engine.Volumes.ListAsync(filter, ct);
        var found = containers
            .Select(container => $"container {container.Name}")
            .Concat(volumes.Select(volume => $"volume {volume.Name}"));
        if (found.FirstOrDefault() is { } first)
            throw new BackupException(
                $"A copy needs a machine of its own, but this Docker Engine has {first} of cluster {original}."
            );
    }

    // An empty cluster may be replaced: the server of a new machine is often started once before the restore.
    private string? FindOwner(BackupManifest manifest, Snapshot? existing, NodeCredentials? worker) =>
        existing is not null && (existing.Stacks.Any() || $"{existing.Settings.ClusterId}" == manifest.ClusterId)
            ? $"{existing.Settings.ClusterId}"
            : worker?.ClusterId ?? EtcdStoreMarker.Read(dataDirectory)?.ClusterId;

    private RecoveryKey GetLocalKey() =>
        new RecoveryKeyFile(EncryptionKeyStore.FromDataDirectory(dataDirectory)).Find()
        ?? throw new BackupException("This machine does not have the recovery key. Pass it with --recovery-key-file.");

    private async Task ReplaceAsync(
        RestoreSource source,
        RecoveryKey key,
        Snapshot? existing,
        NodeCredentials? worker,
        CancellationToken ct
    )
    {
        var (manifest, content, now) = (source.Archive.Manifest, source.Archive.Decrypt(key), time.GetUtcNow());

        // Workers may have seen the epochs of restores that this backup does not know. Only the time is above those.
        var epoch = Math.Max(now.ToUnixTimeSeconds(), Math.Max(manifest.Epoch, existing?.Revision.Epoch ?? 0) + 1);
        var state = BackupContentMapper.ToSnapshot(content, new ClusterRevision(epoch, manifest.Revision));
        var tx = new Transaction(state, new CommitSizeLimits(int.MaxValue, Bytes: null), static () => { });
        var keyFiles = content.KeyFiles.ToDictionary();
        if (source.Storage is var (address, credentials))
            RestoredStorage.Adopt(tx, keyFiles, address, credentials, now);
        if (source.IsCopy)
            CopyTransitions.Separate(tx, keyFiles, IdGenerator.CreateSecure().CreateClusterId(), now);
        var node = worker?.Id ?? LocalNodeIdResolver.SelectForRestore(dataDirectory, NodeName, tx.State);
        RestoreTransitions.Begin(
            tx,
            new ClusterRestore(source.Identity, manifest.CreatedAt) { RecoversData = source.RecoversData },
            node,
            now
        );
        var events = BackupContentMapper
            .ToEventRows(content)
            .Append(EventBatchRow.FromBatch(new EventBatch(tx.State.Revision.Number, tx.Events)));

        var staging = Path.Combine(dataDirectory, StagingFolder);
        Directory.CreateDirectory(staging).Delete(recursive: true);
        await SqliteBackend.ImportAsync(Path.Combine(staging, ServerSettings.StoreFile), tx.State, events, ct);
        var blobs = new BlobStore(dataDirectory, time);
        foreach (var (digest, blob) in content.Blobs?.AsEnumerable() ?? [])
            await blobs.CopyAsync(digest, new MemoryStream(blob), ct);
        Install(staging, keyFiles, node, now);
        LogRestored(manifest.ClusterId, manifest.CreatedAt);
    }

    private void Install(string staging, Dictionary<string, byte[]> keyFiles, NodeId node, DateTimeOffset now)
    {
        // The keys are copied, not moved: a second attempt may need the recovery key among them.
        var keys = EncryptionKeyStore.FromDataDirectory(dataDirectory);
        var previous = Path.Combine(dataDirectory, $"before-restore-{now.UtcDateTime:yyyyMMdd'T'HHmmss.fff}");
        if (keys.ReadAll() is { Count: > 0 } oldKeys)
            EncryptionKeyStore.FromDataDirectory(previous).ReplaceAll(oldKeys);

        DurableFile.Write(MarkerPath, []);
        LocalNodeIdResolver.Save(dataDirectory, node);
        MoveFiles(dataDirectory, previous, [.. StoreFiles, EtcdStoreMarker.FileName, .. NodeCredentialsStore.Files]);
        new ManagerFolder(dataDirectory).MoveInto(previous);
        Failpoint.Hit("restore.after-set-aside");
        keys.ReplaceAll(keyFiles);
        MoveFiles(staging, dataDirectory, StoreFiles);
        Failpoint.Hit("restore.after-files");
        new NodeRoleFile(dataDirectory).RecordRestore();
        DurableFile.Delete(MarkerPath);
        Directory.Delete(staging, recursive: true);
        if (Directory.Exists(previous))
            LogKept(previous);
    }

    /// <summary>Moves those of the files that exist.</summary>
    public static void MoveFiles(string from, string to, string[] names)
    {
        foreach (var name in names.Where(name => File.Exists(Path.Combine(from, name))))
            DurableFile.Move(Path.Combine(from, name), Path.Combine(Directory.CreateDirectory(to).FullName, name));
    }

    [LoggerMessage(LogLevel.Information, "Restored cluster {Cluster} from a backup of {CreatedAt:u}")]
    private partial void LogRestored(string cluster, DateTimeOffset createdAt);

    [LoggerMessage(LogLevel.Information, "The previous database and keys are kept in {Folder}")]
    private partial void LogKept(string folder);

    [LoggerMessage(
        LogLevel.Warning,
        "Ignoring --restore: this backup is already restored, and later changes are kept. To restore again, name another backup, or first move {Store} away"
    )]
    private partial void LogAlreadyRestored(string store);
}
