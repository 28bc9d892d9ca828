using System.Text;
using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Manager.Crypto;
using Gantry.Model.Backups;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>
/// The manager's copy of the recovery key. It is a file, so that it can decrypt the local backups when the store is damaged.
/// </summary>
internal sealed class RecoveryKeyFile(EncryptionKeyStore keys)
{
    private const string Name = "recovery.key";
    private const string PreviousName = "recovery-previous.key";
    private const string OriginalName = "recovery-original.key";

    private readonly Lock _lock = new();

    /// <summary>Returns the key files of a backup with another recovery key.</summary>
    public static Dictionary<string, byte[]> Replace(IReadOnlyDictionary<string, byte[]> files, RecoveryKey key) =>
        new(files.Where(file => file.Key != PreviousName)) { [Name] = Encoding.UTF8.GetBytes(key.Export()) };

    /// <summary>Changes the key files of a backup so that a copy of its cluster creates a key of its own.</summary>
    public static void SetAside(Dictionary<string, byte[]> files)
    {
        files.Remove(PreviousName);
        if (files.Remove(Name, out var key))
            files[OriginalName] = key;
    }

    /// <returns>In a copy, the key of the original, until its repositories were found. Otherwise null.</returns>
    public RecoveryKey? FindOriginal() => Read(OriginalName);

    public void DeleteOriginal() => keys.Delete(OriginalName);

    /// <returns>Null if no key was needed yet.</returns>
    /// <exception cref="BackupException">The file is damaged.</exception>
    public RecoveryKey? Find() => Read(Name);

    /// <returns>The key before the last change, until the stored cluster backups have the new one. Otherwise null.</returns>
    public RecoveryKey? FindPrevious() => Read(PreviousName) is { } previous && !HasKey(previous.Id) ? previous : null;

    /// <summary>Returns where the backups are that the current key does not open yet.</summary>
    public List<string> ListOutdated(Snapshot state)
    {
        var repositories = state
            .GetAll<BackupRepository>()
            .Where(repository => repository.Original is null && !HasKey(repository.RecoveryKeyId));
        var hasOldArchives = keys.Read(PreviousName) is { } previous && previous != keys.Read(Name);
        return
        [
            .. hasOldArchives ? [BackupStatus.Cluster] : (string[])[],
            .. repositories.Select(repository => repository.Location),
        ];
    }

    public void DeletePrevious() => keys.Delete(PreviousName);

    /// <summary>Replaces the key with a new one.</summary>
    public RecoveryKey Rotate()
    {
        lock (_lock)
        {
            keys.Write(PreviousName, GetOrCreate().Export());
            var key = RecoveryKey.Create();
            keys.Write(Name, key.Export());
            return key;
        }
    }

    /// <summary>Whether the file is intact, and holds the key with this ID.</summary>
    public bool HasKey(string? id)
    {
        try
        {
            return id is not null && Find()?.Id == id;
        }
        catch (BackupException)
        {
            return false;
        }
    }

    /// <inheritdoc cref="Find" path="/exception"/>
    public RecoveryKey GetOrCreate()
    {
        lock (_lock)
        {
            if (Find() is { } existing)
                return existing;
            var key = RecoveryKey.Create();
            keys.Write(Name, key.Export());
            return key;
        }
    }

    private RecoveryKey? Read(string name) =>
        Path.Combine(keys.Path, name) is var path && File.Exists(path) ? RecoveryKey.ReadFile(path) : null;
}
