using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Registries;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Model.Users;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Store.Tables;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Apps.Secrets;

/// <summary>The data key is replaced, and nothing that it encrypted is lost, whenever that is interrupted.</summary>
public sealed class RotateDataKeyOperationTests : IDisposable
{
    private const int Secrets = 30;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-keys-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private static string DataKey(DirectoryInfo folder) => Path.Combine(folder.FullName, "keys", "data.key");

    [Fact]
    public async Task Everything_is_encrypted_with_the_new_key_alone()
    {
        var cipher = EncryptionKeyStore.FromDataDirectory(_folder.FullName).CreateKeys();
        await using var store = await CreateFilledStoreAsync(cipher);
        var old = ReopenCipher();

        await new RotateDataKeyOperation(store, cipher, TimeProvider.System).RunAsync(
            new ClusterEtagPrecondition(null),
            new RequestContext(new Actor("ann")),
            Ct
        );

        var renewed = ReopenCipher();
        Assert.False(renewed.HasOldKeys);
        Assert.Equal(Expected, Values(store.Current, renewed));
        Assert.All(GetCiphertexts(store.Current), value => Assert.False(old.CanOpen(value)));
        Assert.All(store.Current.Secrets, s =>
            Assert.Equal(renewed.ComputeFingerprint(Encoding.UTF8.GetBytes($"value {s.Version}")), s.Fingerprint)
        );
    }

    [Fact]
    public async Task A_rotation_that_was_killed_at_any_time_leaves_everything_readable_and_is_completed()
    {
        var cipher = EncryptionKeyStore.FromDataDirectory(_folder.FullName).CreateKeys();
        await using var store = await CreateFilledStoreAsync(cipher);
        cipher.AddKey();

        // Killed after the new key was stored, and with a part of the values encrypted with it.
        Assert.Equal(Expected, Values(store.Current, ReopenCipher()));
        var half = store.Current.Secrets.First();
        await store.UpdateAsync(tx => tx.Put(half with { Sealed = cipher.Seal(cipher.Open(half.Sealed)) }), Ct);
        var next = ReopenCipher();
        Assert.Equal(Expected, Values(store.Current, next));

        await new RotateDataKeyOperation(store, next, TimeProvider.System).FinishAsync(Ct);

        Assert.False(ReopenCipher().HasOldKeys);
        Assert.Equal(Expected, Values(store.Current, ReopenCipher()));
    }

    [Fact]
    public void A_master_key_that_is_missing_or_wrong_is_refused_and_nothing_is_created()
    {
        EncryptionKeyStore.FromDataDirectory(_folder.FullName).CreateKeys();
        var master = Path.Combine(_folder.FullName, "keys", "master.key");
        var before = File.ReadAllBytes(DataKey(_folder));

        File.WriteAllBytes(master, new byte[32]);
        Assert.Contains(
            "does not match",
            Assert.Throws<CryptographicException>(() => ReopenCipher()).Message,
            StringComparison.Ordinal
        );
        File.Delete(master);
        Assert.Contains(
            "is missing",
            Assert.Throws<CryptographicException>(() => ReopenCipher()).Message,
            StringComparison.Ordinal
        );

        Assert.False(File.Exists(master));
        Assert.Equal(before, File.ReadAllBytes(DataKey(_folder)));
    }

    [Fact]
    public async Task A_value_that_cannot_be_decrypted_is_named_and_stops_neither_the_start_nor_a_rotation()
    {
        var keys = EncryptionKeyStore.FromDataDirectory(_folder.FullName);
        var cipher = keys.CreateKeys();
        await using var store = await CreateFilledStoreAsync(cipher);
        var lost = store.Current.Credentials.Single() with { Secret = new DataKeyCipher(new byte[32]).Seal("lost"u8) };
        await store.UpdateAsync(tx => tx.Put(lost), Ct);
        var check = new DecryptionCheck(cipher);

        DecryptionCheck.ThrowIfWrongKeys(store.Current, cipher, keys);
        await new RotateDataKeyOperation(store, cipher, TimeProvider.System).RunAsync(
            new(null),
            new RequestContext(new Actor("ann")),
            Ct
        );

        Assert.Contains("access key ci of ann", check.FindProblem(store.Current), StringComparison.Ordinal);
        await store.UpdateAsync(tx => tx.Remove(lost), Ct);
        Assert.Null(check.FindProblem(store.Current));
    }

    // A new byte member fails this test until key rotation covers it or it is listed as exempt.
    [Fact]
    public void Bytes_in_stored_objects_are_hashes_or_take_part_in_a_rotation()
    {
        // These have keys of their own. The shared files contain the data key.
        foreach (
            var type in ObjectTypeRegistry
                .FindAll<object>()
                .Select(kind => kind.Type)
                .Except([typeof(EventSeal), typeof(AuditArchive), typeof(SharedKeyFiles)])
        )
        {
            var members = type.GetProperties()
                .Count(member =>
                    member.PropertyType.IsAssignableTo(typeof(IEnumerable<byte>))
                    && !member.Name.EndsWith("Hash", StringComparison.Ordinal)
                );
            Assert.Equal((type, type.IsAssignableTo(typeof(IEncryptedObject)) ? 1 : 0), (type, members));
        }
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static IEnumerable<string> Expected =>
        [.. Enumerable.Range(1, Secrets).Select(i => $"value {i}"), "login", "files", "access key"];

    private static IEnumerable<byte[]> GetCiphertexts(Snapshot state) =>
        [
            .. state.Secrets.Select(s => s.Sealed),
            .. state.GetAll<StoredRegistryLogin>().Select(r => r.Secret),
            .. state.GetRevisions("shop").Select(r => r.Bundle),
            [.. state.Credentials.Single().Secret],
        ];

    private static IEnumerable<string> Values(Snapshot state, DataKeyCipher cipher) =>
        GetCiphertexts(state).Select(s => Encoding.UTF8.GetString(cipher.Open(s)));

    private DataKeyCipher ReopenCipher() =>
        EncryptionKeyStore.FromDataDirectory(_folder.FullName).FindCipher()
        ?? throw new InvalidOperationException("There is no key.");

    // Creates a store whose transactions are too small to hold all values.
    private static async Task<StateStore> CreateFilledStoreAsync(DataKeyCipher cipher)
    {
        var now = TimeProvider.System.GetUtcNow();
        var backend = new MemoryBackend(new CommitSizeLimits(Operations: 8, Bytes: null));
        var store = await StateStore.OpenAsync(
            backend,
            IdGenerator.CreateSeeded(1),
            TimeProvider.System,
            NullLogger<StateStore>.Instance,
            Ct
        );
        for (var i = 1; i <= Secrets; i++)
        {
            var value = Encoding.UTF8.GetBytes($"value {i}");
            await store.UpdateAsync(
                tx =>
                    tx.Put(
                        new StoredSecretVersion(
                            SecretKind.Secret,
                            "key",
                            i,
                            cipher.Seal(value),
                            cipher.ComputeFingerprint(value),
                            now,
                            "ann"
                        )
                    ),
                Ct
            );
        }

        await store.UpdateAsync(
            tx =>
            {
                tx.Put(new StoredRegistryLogin("r.example", "ann", cipher.Seal("login"u8), now));
                tx.Put(
                    new Credential(default, CredentialKind.AccessKey, "ann", "ci", now, now)
                    {
                        Secret = cipher.Seal("access key"u8),
                    }
                );
                tx.Put(new Stack("shop", 1, 1, now, now, "ann"));
                tx.Put(new StackRevision("shop", 1, cipher.Seal("files"u8), [], [], [], now, "ann"));
            },
            Ct
        );
        return store;
    }
}
