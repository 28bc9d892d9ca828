using System.Security.Cryptography;
using Gantry.Backup;
using Gantry.Backup.Archive;

namespace Gantry.UnitTests.Backup;

public sealed class ClusterArchiveTests
{
    private static readonly RecoveryKey Key = RecoveryKey.Create();

    private static readonly byte[] Bytes = ClusterArchive
        .Create(
            new BackupManifest(
                "cluster",
                "0.2.0",
                Epoch: 1,
                Revision: 7,
                DateTimeOffset.UnixEpoch,
                Key.Id,
                HasPassphrase: false
            ),
            new BackupContent([], [], new Dictionary<string, byte[]> { ["ca.key"] = [1, 2, 3] }),
            Key
        )
        .Bytes.ToArray();

    [Fact]
    public async Task Only_its_recovery_key_opens_a_backup()
    {
        var archive = await ReadAsync(Bytes);

        Assert.Equal([1, 2, 3], archive.Decrypt(Key).KeyFiles["ca.key"]);
        Assert.Contains(
            Key.Id,
            Assert.Throws<BackupException>(() => archive.Decrypt(RecoveryKey.Create())).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Every_truncation_and_every_changed_byte_is_found_without_the_key()
    {
        for (var i = 0; i < Bytes.Length; i++)
        {
            await Assert.ThrowsAsync<BackupException>(() => ReadAsync(Bytes[..i]));
            await Assert.ThrowsAsync<BackupException>(() =>
                ReadAsync([.. Bytes[..i], (byte)~Bytes[i], .. Bytes[(i + 1)..]])
            );
        }
    }

    [Fact]
    public async Task A_changed_manifest_with_a_new_checksum_is_refused()
    {
        var changed = Bytes[..^SHA256.HashSizeInBytes];
        changed[changed.AsSpan().IndexOf("0.2.0"u8)] = (byte)'1';
        var archive = await ReadAsync([.. changed, .. SHA256.HashData(changed)]);

        Assert.Throws<BackupException>(() => archive.Decrypt(Key));
    }

    private static Task<ClusterArchive> ReadAsync(byte[] bytes) =>
        ClusterArchive.ReadAsync(new MemoryStream(bytes), TestContext.Current.CancellationToken);
}
