using System.Security.Cryptography;
using System.Text;
using Gantry.Host.Files;
using Gantry.Store;

namespace Gantry.Manager.Crypto;

/// <summary>
/// The folder of keys beside the store. The data key encrypts secrets and is itself encrypted with the master key, so
/// that the master key can be changed without re-encrypting the secrets.
/// </summary>
internal sealed class EncryptionKeyStore
{
    private const string MasterFile = "master.key";

    /// <summary>
    /// The data keys one after the other, newest first. More than one only while the data key is being replaced.
    /// </summary>
    private const string DataFile = "data.key";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>
    /// Replaces the two files above: the salt, then the data keys, encrypted with a key from a passphrase.
    /// </summary>
    private const string ProtectedFile = "protected.key";

    private EncryptionKeyStore(string path) => Path = path;

    public string Path { get; }

    /// <summary>Whether the data key is encrypted with a passphrase.</summary>
    public bool HasPassphrase => File.Exists(GetPath(ProtectedFile));

    /// <summary>
    /// The key that was derived from the passphrase; null until that has been entered. Managers pass it to each other,
    /// so that a new leader needs no passphrase. It is never written to a disk.
    /// </summary>
    public byte[]? UnlockKey { get; set; }

    /// <summary>
    /// Changes a file, or deletes it for null content. With several managers, it replaces the write to this folder, and
    /// throws <see cref="StoreUnavailableException"/> unless a quorum has the change.
    /// </summary>
    public Action<string, byte[]?>? ReplicatedWrite { get; set; }

    public static EncryptionKeyStore FromDataDirectory(string dataDirectory)
    {
        var path = System.IO.Path.Combine(dataDirectory, "keys");
        Directory.CreateDirectory(path, OwnerOnly);
        return new EncryptionKeyStore(path);
    }

    /// <returns>Null when there is no data key yet.</returns>
    /// <exception cref="CryptographicException">
    /// The master key is missing or does not match the data key. Nothing was changed.
    /// </exception>
    public DataKeyCipher? FindCipher()
    {
        if (!File.Exists(GetPath(DataFile)))
            return null;
        if (!File.Exists(GetPath(MasterFile)))
            throw new CryptographicException(
                $"The master key {GetPath(MasterFile)} is missing. Restore it from a backup of this data directory."
            );
        var master = new DataKeyCipher(File.ReadAllBytes(GetPath(MasterFile)));
        var wrapped = File.ReadAllBytes(GetPath(DataFile));
        return master.CanOpen(wrapped)
            ? CreateCipher([.. master.Open(wrapped).Chunk(DataKeyCipher.KeyLength)], master)
            : throw new CryptographicException(
                $"The master key {GetPath(MasterFile)} does not match the data key next to it. Restore both from the same backup of this data directory."
            );
    }

    /// <returns>Null when the passphrase is wrong.</returns>
    /// <exception cref="InvalidOperationException">The keys have no passphrase.</exception>
    public DataKeyCipher? FindCipher(string passphrase)
    {
        if (!HasPassphrase)
            throw new InvalidOperationException("The secrets are not protected by a passphrase.");
        var salt = File.ReadAllBytes(GetPath(ProtectedFile))[..PassphraseDerivedKey.SaltLength];
        return FindCipherByUnlockKey(PassphraseDerivedKey.Derive(passphrase, salt));
    }

    /// <param name="key">An <see cref="UnlockKey"/>, of this manager or of another.</param>
    /// <returns>Null when the key is null or wrong, or the keys have no passphrase.</returns>
    public DataKeyCipher? FindCipherByUnlockKey(byte[]? key)
    {
        if (key is null || !HasPassphrase)
            return null;
        var file = File.ReadAllBytes(GetPath(ProtectedFile));
        var master = new PassphraseDerivedKey(file[..PassphraseDerivedKey.SaltLength], key);
        var wrapped = file.AsSpan(PassphraseDerivedKey.SaltLength);
        if (!master.Cipher.CanOpen(wrapped))
            return null;
        UnlockKey = key;

        // Left by a crash while the passphrase was set or removed.
        Delete(DataFile);
        Delete(MasterFile);
        return new DataKeyCipher([.. master.Cipher.Open(wrapped).Chunk(DataKeyCipher.KeyLength)], keys =>
            Write(ProtectedFile, master.Wrap(keys))
        );
    }

    /// <summary>Encrypts the keys with a passphrase, which every start needs from then on.</summary>
    public void SetPassphrase(DataKeyCipher cipher, string passphrase)
    {
        var salt = RandomNumberGenerator.GetBytes(PassphraseDerivedKey.SaltLength);
        UnlockKey = PassphraseDerivedKey.Derive(passphrase, salt);
        var master = new PassphraseDerivedKey(salt, UnlockKey);
        cipher.MoveTo(keys => Write(ProtectedFile, master.Wrap(keys)));
        Delete(DataFile);
        Delete(MasterFile);
    }

    /// <summary>Keeps the keys beside their master key again.</summary>
    public void RemovePassphrase(DataKeyCipher cipher)
    {
        var master = RandomNumberGenerator.GetBytes(DataKeyCipher.KeyLength);
        Write(MasterFile, master);
        cipher.MoveTo(CreateKeySaver(new DataKeyCipher(master)));
        Delete(ProtectedFile);
    }

    /// <summary>Creates the keys of a new data folder.</summary>
    public DataKeyCipher CreateKeys()
    {
        if (!File.Exists(GetPath(MasterFile)))
            Write(MasterFile, RandomNumberGenerator.GetBytes(DataKeyCipher.KeyLength));
        var cipher = CreateCipher([], new DataKeyCipher(File.ReadAllBytes(GetPath(MasterFile))));
        cipher.AddKey();
        return cipher;
    }

    /// <returns>Null when the file does not exist.</returns>
    public string? Read(string name) => File.Exists(GetPath(name)) ? File.ReadAllText(GetPath(name)) : null;

    /// <summary>Returns all files by name. They are not read at one instant.</summary>
    public SortedDictionary<string, byte[]> ReadAll()
    {
        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (
            var file in new DirectoryInfo(Path).EnumerateFiles().Where(f => f.Extension != DurableFile.DraftExtension)
        )
        {
            try
            {
                files[file.Name] = File.ReadAllBytes(file.FullName);
            }
            catch (FileNotFoundException)
            {
                // A rotation has just deleted it.
            }
        }

        return files;
    }

    /// <summary>Makes these the only files in this folder. Not atomic.</summary>
    public void ReplaceAll(IReadOnlyDictionary<string, byte[]> files)
    {
        foreach (var (name, bytes) in files)
            WriteLocal(System.IO.Path.GetFileName(name), bytes);
        foreach (var name in ReadAll().Keys.Except(files.Keys))
            WriteLocal(name, null);
    }

    public void Write(string name, string text) => Write(name, Encoding.UTF8.GetBytes(text));

    /// <summary>Does nothing when the file does not exist.</summary>
    public void Delete(string name)
    {
        if (File.Exists(GetPath(name)))
            (ReplicatedWrite ?? WriteLocal)(name, null);
    }

    /// <summary>Changes a file, or deletes it for null content, on this manager only.</summary>
    public void WriteLocal(string name, byte[]? bytes)
    {
        if (bytes is null)
            File.Delete(GetPath(name));
        else
            DurableFile.Write(GetPath(name), bytes);
    }

    private DataKeyCipher CreateCipher(IReadOnlyList<byte[]> dataKeys, DataKeyCipher master) =>
        new(dataKeys, CreateKeySaver(master));

    private Action<IReadOnlyList<byte[]>> CreateKeySaver(DataKeyCipher master) =>
        keys => Write(DataFile, master.Seal(keys.SelectMany(k => k).ToArray()));

    private void Write(string name, byte[] bytes) => (ReplicatedWrite ?? WriteLocal)(name, bytes);

    private string GetPath(string name) => System.IO.Path.Combine(Path, name);
}
