using Gantry.Manager.Crypto;

namespace Gantry.UnitTests.Manager.Crypto;

/// <summary>The keys of secrets on disk: beside their master key, or encrypted with a passphrase.</summary>
public sealed class EncryptionKeyStoreTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-keys-");

    private EncryptionKeyStore Keys => EncryptionKeyStore.FromDataDirectory(_folder.FullName);

    private IEnumerable<string> Files =>
        Directory.EnumerateFiles(Keys.Path).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal);

    [Fact]
    public void Once_set_a_passphrase_is_required_until_it_is_removed()
    {
        var cipher = Keys.CreateKeys();
        var value = cipher.Seal("value"u8);
        Keys.SetPassphrase(cipher, "open sesame");

        Assert.Equal(["protected.key"], Files);
        Assert.Null(Keys.FindCipher("open"));
        var opened = Keys.FindCipher("open sesame")!;
        Assert.Equal("value"u8, opened.Open(value));

        Keys.RemovePassphrase(opened);
        Assert.Equal(["data.key", "master.key"], Files);
        Assert.Equal("value"u8, Keys.FindCipher()!.Open(value));
    }

    [Fact]
    public void A_new_data_key_is_protected_too()
    {
        var cipher = Keys.CreateKeys();
        Keys.SetPassphrase(cipher, "open sesame");

        cipher.AddKey();
        cipher.DropOldKeys();

        Assert.Equal(["protected.key"], Files);
        Assert.Equal("value"u8, Keys.FindCipher("open sesame")!.Open(cipher.Seal("value"u8)));
    }

    [Fact]
    public void Files_left_next_to_the_protected_keys_by_a_crash_are_deleted_on_startup()
    {
        var cipher = Keys.CreateKeys();
        var left = Directory.EnumerateFiles(Keys.Path).ToDictionary(f => f, File.ReadAllBytes);
        Keys.SetPassphrase(cipher, "open sesame");
        foreach (var (path, bytes) in left)
            File.WriteAllBytes(path, bytes);

        Assert.True(Keys.HasPassphrase);
        Assert.NotNull(Keys.FindCipher("open sesame"));

        Assert.Equal(["protected.key"], Files);
    }

    [Fact]
    public void Locked_secrets_are_neither_read_nor_written_until_they_are_unlocked()
    {
        var cipher = DataKeyCipher.CreateLocked();
        Assert.Throws<SecretsLockedException>(() => cipher.Seal("value"u8));
        Assert.Throws<SecretsLockedException>(() => cipher.Open(new DataKeyCipher(new byte[32]).Seal("value"u8)));

        cipher.Unlock(Keys.CreateKeys());

        Assert.False(cipher.IsLocked);
        Assert.Equal("value"u8, Keys.FindCipher()!.Open(cipher.Seal("value"u8)));
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
