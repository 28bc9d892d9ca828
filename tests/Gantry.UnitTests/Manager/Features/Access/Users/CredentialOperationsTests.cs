using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Sources;
using Gantry.Model.Users;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Access.Users;

public sealed class CredentialOperationsTests
{
    private static readonly RequestContext Local = new(new Actor("local"));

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
    /// S07. The time to compare hashes does not reveal how much of a token matched.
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

    [Theory]
    [InlineData(CredentialKind.Token, false, "text")]
    [InlineData(CredentialKind.AccessKey, false, "text signature webhook poll")]
    [InlineData(CredentialKind.AccessKey, true, "poll")]
    public async Task A_credential_is_accepted_only_in_the_ways_of_its_kind(
        CredentialKind kind,
        bool isPollOnly,
        string expected
    )
    {
        await using var store = await OpenAsync(new MemoryBackend());
        var (credentials, _) = await WithTokenAsync(store);
        var (_, encoded) = await credentials.CreateAsync("ann", new(kind, "ci") { IsPollOnly = isPollOnly }, Local, Ct);
        var signature = RequestSignature.Sign(encoded, "GET", "/", [], TimeProvider.System.GetUtcNow());
        var hmac = Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.ASCII.GetBytes($"{encoded}"), "body"u8));

        var callers = new Dictionary<string, Caller?>
        {
            ["text"] = credentials.Authenticate(encoded),
            ["session"] = credentials.Authenticate(encoded with { Kind = CredentialKind.Session }),
            ["signature"] = credentials.Authenticate(signature, "GET", "/"),
            ["webhook"] = await credentials.AuthenticateAsync(encoded.Id, hmac, HashBodyAsync, isPoll: false),
            ["poll"] = await credentials.AuthenticateAsync(encoded.Id, hmac, HashBodyAsync, isPoll: true),
        };

        Assert.Equal(expected.Split(' '), callers.Where(way => way.Value is not null).Select(way => way.Key));

        static Task<byte[]> HashBodyAsync(IncrementalHash hash)
        {
            hash.AppendData("body"u8);
            return Task.FromResult(hash.GetHashAndReset());
        }
    }

    [Theory]
    [InlineData(CredentialKind.Session, "ci", 60, false)]
    [InlineData(CredentialKind.Token, "ci", 59, false)]
    [InlineData(CredentialKind.Token, "ci", 731 * 86_400, false)]
    [InlineData(CredentialKind.Token, "", 60, false)]
    [InlineData(CredentialKind.Token, "ci", 60, true)]
    public async Task An_invalid_credential_is_not_created(
        CredentialKind kind,
        string name,
        int seconds,
        bool isPollOnly
    )
    {
        await using var store = await OpenAsync(new MemoryBackend());
        var (credentials, _) = await WithTokenAsync(store);
        var request = new CreateCredentialRequest(kind, name, LifeSeconds: seconds) { IsPollOnly = isPollOnly };

        await Assert.ThrowsAsync<ApiProblemException>(() =>
            credentials.CreateAsync("ann", request, Local, Ct).AsTask()
        );
    }

    [Fact]
    public async Task A_session_ends_after_a_week()
    {
        await using var store = await OpenAsync(new MemoryBackend());
        var (credentials, _) = await WithTokenAsync(store);

        var (session, _) = await credentials.LogInAsync(new Actor("ann"), CredentialKind.Session, "browser", null, Ct);

        Assert.Equal(TimeSpan.FromDays(7), session.ExpiresAt - session.CreatedAt);
    }

    [Fact]
    public async Task A_signature_from_the_future_is_remembered_also_right_after_another_use()
    {
        var time = new ManualTime();
        await using var store = await OpenAsync(new MemoryBackend());
        var (credentials, encoded) = await WithTokenAsync(store, time);
        var signature = RequestSignature.Sign(encoded, "GET", "/", [], time.GetUtcNow().AddMinutes(1));
        await credentials.RecordUseAsync(encoded.Id, signature: null, Ct);

        await credentials.RecordUseAsync(encoded.Id, signature, Ct);

        Assert.Equal(signature.Time, store.Current.Find(encoded.Id)!.SignedUntil);
    }

    [Theory]
    [InlineData(true, "shop")]
    [InlineData(false, null)]
    public async Task A_revocation_pauses_on_request_the_sources_that_the_token_has_set_up(
        bool pausesSources,
        string? paused
    )
    {
        await using var store = await OpenAsync(new MemoryBackend());
        var (credentials, encoded) = await WithTokenAsync(store);
        var source = new GitSource("bank", new("https://github.com/acme/shop"), []);
        await store.UpdateAsync(tx => tx.Put(source), Ct);
        await store.UpdateAsync(tx => tx.Put(source with { Stack = "shop", SetBy = [encoded.Id] }), Ct);

        var revoked = await credentials.RevokeAsync(encoded.Id, Local, Ct, pausesSources);

        Assert.Equal(paused, revoked.PausedSources?.Single());
        Assert.Equal(paused, store.Current.GetAll<GitSource>().SingleOrDefault(other => other.IsPaused)?.Stack);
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
            Local,
            Ct
        );
        var created = await credentials.CreateAsync(
            "ann",
            new CreateCredentialRequest(CredentialKind.Token, "laptop"),
            Local,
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
