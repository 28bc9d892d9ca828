using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Manager.Crypto;

namespace Gantry.Manager.Features.Backups;

/// <summary>
/// The manager's copy of the recovery key. It is a file, so that it can decrypt the local backups when the store is damaged.
/// </summary>
internal sealed class RecoveryKeyFile(EncryptionKeyStore keys)
{
    private const string Name = "recovery.key";

    private readonly Lock _lock = new();

    /// <returns>Null if no key was needed yet.</returns>
    /// <exception cref="BackupException">The file is damaged.</exception>
    public RecoveryKey? Find() =>
        Path.Combine(keys.Path, Name) is var path && File.Exists(path) ? RecoveryKey.ReadFile(path) : null;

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
}
