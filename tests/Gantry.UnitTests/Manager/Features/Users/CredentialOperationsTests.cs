using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Users;
using Gantry.Manager.State;
using Gantry.Manager.State.Memory;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Users;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Users;

public sealed class CredentialOperationsTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_token_still_works_while_nothing_can_be_saved()
    {
        var shared = new MemoryBackend();
        await using var store = await OpenAsync(shared);
        var (credentials, encoded) = await WithTokenAsync(store);

        // Another process has written to the store: every change fails from now on.
        await using var rival = await OpenAsync(shared);
        await rival.UpdateAsync(tx => tx.Put(CreateGroup("rival")), Ct);
        await Assert.ThrowsAsync<StoreUnavailableException>(async () =>
            await store.UpdateAsync(tx => tx.Put(CreateGroup("mine")), Ct)
        );
        await credentials.RecordUseAsync(encoded.Id, signature: null, Ct);

        Assert.Equal(
            ("ann", AccessLevel.Read),
            (credentials.Authenticate(encoded)?.Name, credentials.Authenticate(encoded)?.Access)
        );

        static UserGroup CreateGroup(string name) => new(name, [new RoleGrant(Role.Viewer)], DateTimeOffset.UnixEpoch);
    }

    /// <summary>
    /// S07. The time to compare hashes does not reveal how much of a token matched. <c>./dev bench token-timing</c>
    /// measures that.
    /// </summary>
    [Fact]
    public async Task A_token_is_checked_by_its_hash_and_no_partial_match_is_accepted()
    {
        await using var store = await OpenAsync(new MemoryBackend());
        var (credentials, encoded) = await WithTokenAsync(store);
        var secret = encoded.Secret;

        Assert.Equal(SHA256.HashData(Encoding.ASCII.GetBytes(secret)), store.Current.Find(encoded.Id)!.SecretHash);
        Assert.NotNull(credentials.Authenticate(encoded));
        for (var matched = 0; matched < secret.Length; matched++)
            Assert.Null(
                credentials.Authenticate(encoded with { Secret = secret[..matched].PadRight(secret.Length, 'x') })
            );
    }

    /// <summary>S06.</summary>
    [Fact]
    public async Task A_token_expires_after_its_lifetime()
    {
        var time = new ManualTime();
        await using var store = await OpenAsync(new MemoryBackend());
        var (credentials, encoded) = await WithTokenAsync(store, time);

        time.Advance(TimeSpan.FromDays(89));
        Assert.Equal("ann", credentials.Authenticate(encoded)?.Name);
        time.Advance(TimeSpan.FromDays(1));
        Assert.Null(credentials.Authenticate(encoded));
        Assert.Null(credentials.FindCurrentCaller(encoded.Id));
    }

    /// <summary>S10. Hashing takes nearly all of the time, so that leaving it out would be seen at once.</summary>
    [Fact]
    public void A_login_takes_equally_long_for_an_unknown_user()
    {
        var known = PasswordHasher.Hash("a-long-password");
        var ratios = Enumerable.Range(0, 3).Select(_ => Measure(null) / Measure(known)).Order().ToList();
        Assert.InRange(ratios[1], 0.5, 2);

        static double Measure(string? hash)
        {
            var start = GetCpuTicks();
            Assert.False(PasswordHasher.Matches("another-password", hash));
            return GetCpuTicks() - start;
        }

        // utime in proc(5). Unlike elapsed time, it does not grow while other processes use the CPU.
        static long GetCpuTicks() =>
            long.Parse(File.ReadAllText("/proc/thread-self/stat").Split(") ")[^1].Split(' ')[11]);
    }

    private static async Task<(CredentialOperations Credentials, EncodedCredential Text)> WithTokenAsync(
        StateStore store,
        TimeProvider? time = null
    )
    {
        var credentials = new CredentialOperations(
            store,
            new DataKeyCipher(new byte[32]),
            IdGenerator.CreateSeeded(2),
            time ?? TimeProvider.System
        );
        await new UserOperations(store, time ?? TimeProvider.System).StoreAsync(
            "ann",
            new PutUserRequest([new RoleGrant(Role.Viewer)]),
            default,
            new RequestContext(new Actor("local")),
            Ct
        );
        var created = await credentials.CreateAsync(
            "ann",
            new CreateCredentialRequest(CredentialKind.Token, "laptop"),
            new RequestContext(new Actor("local")),
            Ct
        );
        return (credentials, created.Item2);
    }

    private static Task<StateStore> OpenAsync(MemoryBackend shared) =>
        StateStore.OpenAsync(
            shared,
            IdGenerator.CreateSeeded(1),
            TimeProvider.System,
            NullLogger<StateStore>.Instance,
            Ct
        );
}
