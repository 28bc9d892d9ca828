using System.Text.Json;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Model.Managers;
using Gantry.Nodes.Storage;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Nodes.Replication;

/// <summary>
/// Keeps the key folders of all managers equal. The leader saves each change in the store before it writes its own
/// folder, so a successor has every key that was ever used.
/// </summary>
internal sealed class KeyReplicator(ManagerFolder folder, ManagerGroup group, EncryptionKeyStore keys)
{
    private readonly Lock _lock = new();
    private readonly DataKeyCipher _cipher = new(group.Key);
    private long _version;

    /// <summary>Encrypts this manager's key folder, as the first version.</summary>
    public SharedKeyFiles Export() => Seal(keys.ReadAll(), version: 1);

    /// <summary>Repairs the key folder at a start. An intact one needs no write, so this works on a full disk.</summary>
    public void Load()
    {
        var saved = folder.ReadKeys();
        WriteFolder(saved);
        _version = saved.Version;
    }

    /// <summary>Writes the files into the key folder, unless it has this version or a newer one.</summary>
    /// <returns>Whether they were written.</returns>
    public bool Apply(SharedKeyFiles shared)
    {
        lock (_lock)
        {
            if (shared.Version <= _version)
                return false;

            // Saved first: a crash can leave a mix of two versions in the key folder.
            folder.SaveKeys(shared);
            WriteFolder(shared);
            _version = shared.Version;
            return true;
        }
    }

    /// <summary>Takes the keys from the store of a new term, and saves all further changes there.</summary>
    public void Attach(StateStore store)
    {
        lock (_lock)
        {
            // A follower may have completed an interrupted rotation in its own folder only.
            if (GetShared(store.Current) is var shared && !Apply(shared))
                WriteFolder(shared);
            keys.ReplicatedWrite = (name, bytes) => Write(store, name, bytes);
        }
    }

    private static SharedKeyFiles GetShared(Snapshot state) =>
        state.FindSharedKeys()
        ?? throw new StoreOpenException("The keys of the cluster are missing from its store. Restore a backup.");

    private void Write(StateStore store, string name, byte[]? bytes)
    {
        lock (_lock)
        {
            var tx = store.Begin();
            var current = GetShared(tx.State);
            var files = Open(current);
            if (bytes is null)
                files.Remove(name);
            else
                files[name] = bytes;
            var next = Seal(files, current.Version + 1);
            tx.Put(next);

            // Keys change rarely, and their callers hold locks and already block on the disk.
            store.CommitAsync(tx, CancellationToken.None).AsTask().GetAwaiter().GetResult();
            Apply(next);
        }
    }

    private void WriteFolder(SharedKeyFiles shared)
    {
        var (wanted, present) = (Open(shared), keys.ReadAll());
        foreach (
            var (name, bytes) in wanted.Where(file =>
                !file.Value.SequenceEqual(present.GetValueOrDefault(file.Key, []))
            )
        )
            keys.WriteLocal(Path.GetFileName(name), bytes);
        foreach (var name in present.Keys.Except([.. wanted.Keys, EventSealSigner.SealedFile]))
            keys.WriteLocal(name, null);
    }

    private SharedKeyFiles Seal(SortedDictionary<string, byte[]> files, long version)
    {
        files.Remove(EventSealSigner.SealedFile);
        return new SharedKeyFiles(
            version,
            _cipher.Seal(JsonSerializer.SerializeToUtf8Bytes(files, KeyFilesJsonContext.Default.Files))
        );
    }

    private SortedDictionary<string, byte[]> Open(SharedKeyFiles shared) =>
        JsonSerializer.Deserialize(_cipher.Open(shared.Ciphertext), KeyFilesJsonContext.Default.Files) ?? [];
}
