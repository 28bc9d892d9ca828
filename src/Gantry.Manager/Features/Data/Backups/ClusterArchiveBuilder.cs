using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Makes a backup of the running cluster, consistent at one revision. No other work pauses.</summary>
internal sealed class ClusterArchiveBuilder(
    StateStore store,
    ServerRuntimeStatus server,
    TimeProvider time,
    EncryptionKeyStore keys,
    RecoveryKeyFile recoveryKey,
    BlobStore blobs
)
{
    /// <summary>Dates the backup by its last event: the store is a copy that may have stopped long ago.</summary>
    public bool IsStoreOutdated { get; init; }

    /// <returns>A backup that has been decrypted and loaded once.</returns>
    /// <exception cref="BackupException">The recovery key is damaged.</exception>
    public async Task<ClusterArchive> BuildAsync(CancellationToken ct)
    {
        var key = recoveryKey.GetOrCreate();
        while (true)
        {
            ct.ThrowIfCancellationRequested();
            var (keyFiles, hasPassphrase, state) = (keys.ReadAll(), keys.HasPassphrase, store.Current);

            // If the keys did not change around the snapshot, the two are what a crash at that moment would have left.
            // Every rotation recovers from that.
            if (!AreEqual(keyFiles, keys.ReadAll()) || await ReadEventsAsync(state, ct) is not { } events)
                continue;

            var manifest = new BackupManifest(
                $"{state.Settings.ClusterId}",
                server.Version,
                state.Revision.Epoch,
                state.Revision.Number,
                IsStoreOutdated && events is [.., var last] ? last.At : time.GetUtcNow(),
                key.Id,
                hasPassphrase
            )
            {
                DataVersion = state.DataVersion,
            };
            var content = BackupContentMapper.ToContent(store.Converted.ToStoredState(state), events, keyFiles) with
            {
                Blobs = await ReadProjectFilesAsync(state, ct),
            };
            var archive = ClusterArchive.Create(manifest, content, key);
            _ = BackupContentMapper.ToSnapshot(archive.Decrypt(key), state.Revision);
            return archive;
        }
    }

    private static bool AreEqual(SortedDictionary<string, byte[]> first, SortedDictionary<string, byte[]> second) =>
        first.Keys.SequenceEqual(second.Keys) && first.All(file => file.Value.AsSpan().SequenceEqual(second[file.Key]));

    // A blob that this manager lacks must not prevent the backup of everything else.
    private async Task<Dictionary<string, byte[]>> ReadProjectFilesAsync(Snapshot state, CancellationToken ct)
    {
        var files = new Dictionary<string, byte[]>();
        foreach (var digest in state.SelectBlobsForBackup(blobs))
        {
            if (await blobs.VerifyAsync(digest, ct))
                files[digest] = await blobs.ReadAllAsync(digest, ct);
        }

        return files;
    }

    /// <returns>Null if events have expired since the snapshot, whose seals would report them as missing.</returns>
    private async Task<IReadOnlyList<EventBatchRow>?> ReadEventsAsync(Snapshot state, CancellationToken ct)
    {
        var events = await store.ReadEventRowsAsync(after: 0, state.Revision.Number, int.MaxValue, ct);
        return state.EventSeals.FirstOrDefault()?.After == store.Current.EventSeals.FirstOrDefault()?.After
            ? events
            : null;
    }
}
