using System.Collections.ObjectModel;
using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Sources;
using Gantry.Model.Users;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Creates, verifies and revokes user credentials.</summary>
internal sealed class CredentialOperations(StateStore store, DataKeyCipher cipher, IdGenerator ids, TimeProvider time)
{
    private const int SecretBytes = 32;
    private static readonly TimeSpan MinLifetime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(730);
    private static readonly TimeSpan SessionLifetime = TimeSpan.FromDays(7);
    private static readonly TimeSpan LastUsedPrecision = TimeSpan.FromMinutes(5);

    /// <summary>The maximum difference between the clocks of the signer and this server.</summary>
    private readonly RequestReplayGuard _replayGuard = new(2 * RequestSignature.MaxClockSkew);

    // The nonces that earlier leaders saw are gone, so every signature that they could have accepted is refused.
    private readonly Dictionary<CredentialId, long> _earliestSignatures = store
        .Current.Credentials.Where(c => c.Kind == CredentialKind.AccessKey)
        .ToDictionary(c => c.Id, c => Math.Max(c.SignedUntil, time.GetUtcNow().ToUnixTimeSeconds()) + 1);

    private readonly string _firstUserCode = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(10));

    /// <summary>
    /// The code required to create the first user; null if users exist. Valid until the server restarts.
    /// </summary>
    public string? FirstUserCode => store.Current.HasFirstUser() ? null : _firstUserCode;

    public bool IsAdminTokenRevoked => store.Current.Settings.IsAdminTokenRevoked;

    /// <returns>Null if the text does not match a valid credential.</returns>
    public Caller? Authenticate(EncodedCredential encoded) =>
        store.Current.Find(encoded.Id) is { } credential
        && credential.Kind == encoded.Kind
        && !credential.IsPollOnly
        && CryptographicOperations.FixedTimeEquals([.. credential.SecretHash], encoded.ComputeSecretHash())
            ? UserAccessResolver.Resolve(store.Current, credential, time.GetUtcNow())
            : null;

    /// <param name="path">The path and query, exactly as sent.</param>
    /// <returns>Null when the signature does not match a valid access key, or was used before.</returns>
    public Caller? Authenticate(RequestSignature signature, string method, string path)
    {
        var now = time.GetUtcNow();
        if (
            store.Current.Find(signature.Key) is not { Kind: CredentialKind.AccessKey, IsPollOnly: false } credential
            || signature.Time < GetEarliestSignatureTime(signature.Key)
            || !signature.IsTimely(now)
        )
            return null;
        return
            signature.IsBy(Encoding.ASCII.GetString(cipher.Open([.. credential.Secret])), method, path)
            && _replayGuard.Add($"{signature.Key} {signature.Nonce}", now)
            ? UserAccessResolver.Resolve(store.Current, credential, now)
            : null;
    }

    /// <param name="signature">HMAC-SHA-256 of the body with the text of the access key, hexadecimal.</param>
    /// <param name="hashBody">Returns that hash. Anybody can send a large body, so it is called only for a valid key.</param>
    /// <param name="isPoll">Whether the request only starts the poll of a git source.</param>
    /// <returns>Null when the signature does not match a valid access key.</returns>
    public async Task<Caller?> AuthenticateAsync(
        CredentialId key,
        string signature,
        Func<IncrementalHash, Task<byte[]>> hashBody,
        bool isPoll
    )
    {
        if (
            store.Current.Find(key) is not { Kind: CredentialKind.AccessKey } credential
            || (credential.IsPollOnly && !isPoll)
            || FindCurrentCaller(key) is null
        )
            return null;
        var encoded = new EncodedCredential(
            credential.Kind,
            credential.Id,
            Encoding.ASCII.GetString(cipher.Open([.. credential.Secret]))
        );
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, Encoding.ASCII.GetBytes($"{encoded}"));
        var expected = Convert.ToHexStringLower(await hashBody(hash));
        return CryptographicOperations.FixedTimeEquals(
            Encoding.ASCII.GetBytes(expected),
            Encoding.ASCII.GetBytes(signature)
        )
            ? FindCurrentCaller(key)
            : null;
    }

    /// <summary>
    /// Returns the current permissions of a credential's holder; null if the credential is no longer valid.
    /// </summary>
    public Caller? FindCurrentCaller(CredentialId id) =>
        store.Current.Find(id) is { } credential
            ? UserAccessResolver.Resolve(store.Current, credential, time.GetUtcNow())
            : null;

    /// <summary>Returns the earliest time that a signature of this access key may have, in Unix seconds.</summary>
    public long GetEarliestSignatureTime(CredentialId key) => _earliestSignatures.GetValueOrDefault(key);

    /// <summary>Remembers that a credential is in use.</summary>
    /// <param name="signature">
    /// The request's signature, if any. A time in the future is stored, because it may lie in the next leader's term.
    /// </param>
    public async ValueTask RecordUseAsync(CredentialId id, RequestSignature? signature, CancellationToken ct)
    {
        var now = time.GetUtcNow();
        var signedUntil = signature?.Time > now.ToUnixTimeSeconds() ? signature.Time : 0;
        if (
            store.Current.Find(id) is not { } credential
            || (now - credential.LastUsedAt < LastUsedPrecision && signedUntil <= credential.SignedUntil)
        )
            return;
        try
        {
            await store.UpdateAsync(
                tx =>
                {
                    if (tx.State.Find(id) is { } still)
                        tx.Put(still.WithUse(now) with { SignedUntil = Math.Max(still.SignedUntil, signedUntil) });
                },
                ct
            );
        }
        catch (Exception ex) when (ex is StoreUnavailableException or StoreConflictException)
        {
            // A full disk must not block read requests.
        }
    }

    /// <param name="user">Null for one of the credential's name; see <see cref="TokenOwnerWriter"/>.</param>
    /// <param name="locator">Appended to a token; null for none.</param>
    /// <returns>The credential and its text, which is never shown again.</returns>
    public async ValueTask<(Credential, EncodedCredential)> CreateAsync(
        string? user,
        CreateCredentialRequest request,
        RequestContext call,
        CancellationToken ct,
        ClusterLocator? locator = null
    )
    {
        if (request.Kind is not (CredentialKind.Token or CredentialKind.AccessKey))
            throw ApiProblemFactory.CreateRefused(
                "Only tokens and access keys can be created. To start a session, log in."
            );
        if (
            TimeSpan.FromSeconds(request.LifeSeconds) is var lifetime
            && (lifetime < MinLifetime || lifetime > MaxLifetime)
        )
            throw ApiProblemFactory.CreateRefused("A token must be valid for 1 minute to 730 days.");
        if (request.Name is not { Length: > 0 and <= 63 })
            throw ApiProblemFactory.CreateRefused(
                "A token needs a name of up to 63 characters that says what it is for."
            );
        if (request is { IsPollOnly: true, Kind: CredentialKind.Token })
            throw ApiProblemFactory.CreateRefused("Only an access key can be limited to polls.");
        if (
            (
                LabelValidator.Validate("A token", request.Labels)
                ?? UserOperations.ValidateStackNames(request.Roles ?? [])
            ) is
            { } problem
        )
            throw ApiProblemFactory.CreateRefused(problem);
        return await AddAsync(user, request, ChoosePurpose(user, request), call, ct, locator);
    }

    private static CredentialPurpose ChoosePurpose(string? user, CreateCredentialRequest request)
    {
        var purpose = Credential.ChoosePurpose(TimeSpan.FromSeconds(request.LifeSeconds));
        if (user != UserCredentialItem.AdminName)
            return purpose;
        if (request is not { Kind: CredentialKind.Token, Roles: null or [] })
            throw ApiProblemFactory.CreateRefused(
                "The built-in administrator has only tokens without --role. For a key or for fewer permissions, leave out --user."
            );
        return purpose == CredentialPurpose.Job ? purpose : CredentialPurpose.AdminClient;
    }

    /// <summary>Creates a session or token for a user who has been authenticated.</summary>
    /// <param name="name">What the credential is for; null for the user's address.</param>
    /// <param name="lifetime">Null for the default of the kind.</param>
    /// <param name="verified">The account as it was before its password was checked; null for a login without one.</param>
    /// <exception cref="ApiProblemException">The user has been removed meanwhile, or has got another password.</exception>
    public async ValueTask<(Credential, EncodedCredential)> LogInAsync(
        Actor user,
        CredentialKind kind,
        string? name,
        TimeSpan? lifetime,
        CancellationToken ct,
        User? verified = null
    )
    {
        lifetime ??=
            kind == CredentialKind.Session
                ? SessionLifetime
                : TimeSpan.FromSeconds(CreateCredentialRequest.DefaultLifetimeSeconds);
        return await AddAsync(
            user.Name,
            new CreateCredentialRequest(kind, name ?? $"{user.Address}", LifeSeconds: (int)lifetime.Value.TotalSeconds),
            kind == CredentialKind.Session ? CredentialPurpose.BrowserLogin : CredentialPurpose.CliLogin,
            new RequestContext(user),
            ct,
            verified: verified
        );
    }

    /// <param name="pausesSources">Pauses the git sources that it has set up or changed, because it may have leaked.</param>
    public ValueTask<UserCredentialItem> RevokeAsync(
        CredentialId id,
        RequestContext call,
        CancellationToken ct,
        bool pausesSources = false
    ) =>
        store.UpdateAsync(
            tx =>
            {
                if (AdminCredential.Find(tx.State, id) is not { } credential)
                    throw ApiProblemFactory.CreateNotFound(
                        $"Token '{id}' not found. List tokens with 'gantry token ls'."
                    );
                var descendants = CredentialLineage.ListDescendants(tx.State, id, time.GetUtcNow());
                if (id == AdminCredential.GetId(tx.State))
                    tx.Put(tx.State.Settings with { IsAdminTokenRevoked = true });
                else
                    tx.Remove(credential);
                tx.AddEvent(
                    call.Actor.CreateEvent(
                        time.GetUtcNow(),
                        EventType.CredentialRevoked,
                        $"{call.Actor} revoked {credential.Name} of {credential.User}.{DescribeDescendants(descendants)}"
                    )
                );
                var stacks = tx
                    .State.GetAll<GitSource>()
                    .Where(source => pausesSources && source.SetBy?.Contains(id) == true)
                    .Select(source => source.Stack)
                    .ToList();
                var context = new ChangeContext(tx, call.Actor, time.GetUtcNow(), ids);
                foreach (var stack in stacks)
                    context.PauseSource(
                        stack,
                        $"revoked a credential with which {credential.User} had set up the source"
                    );
                return UserItemMapper.ToItem(credential) with
                {
                    PausedSources = stacks.Count > 0 ? stacks : null,
                    Descendants = descendants.Count > 0 ? descendants : null,
                };
            },
            call.IsDryRun,
            ct
        );

    private static string DescribeDescendants(List<CredentialReference> descendants) =>
        descendants is []
            ? ""
            : $" These were created with it, and stay valid: {CredentialReference.Format(descendants)}.";

    /// <param name="hasOwnUser">Its user has no more roles than it has, and was made for it by an administrator.</param>
    private static Credential AllowCurrentUse(Transaction tx, Credential credential, bool hasOwnUser)
    {
        if (tx.State.FindUser(credential.User) is not { } user)
            return credential;
        var rights = UserAccessResolver.Resolve(tx.State, user);
        if (!hasOwnUser)
            return credential with { Allowance = CurrentUseRules.Grant(tx.State, rights, credential.Roles) };
        var rules = CurrentUseRules
            .Find(tx.State, credential.Roles, rights.AllowRules)
            .Select(use => use.Privilege.Rule);
        tx.Put(user with { AllowRules = [.. user.AllowRules.Union(rules)] });
        return credential;
    }

    private static void RemoveForgotten(Transaction tx, DateTimeOffset now)
    {
        foreach (var old in tx.State.Credentials.Where(c => TokenConditions.IsForgotten(c, now)).ToList())
            tx.Remove(old);
    }

    // Viewers read events, and a rule may have the options of a driver.
    private static string FormatAllowance(Credential credential) =>
        credential.Allowance is null ? "" : ", and allowed it what its stack uses now";

    private static CredentialParent GetParent(Snapshot state, string name, User? verified)
    {
        if (state.FindUser(name) is not { } user)
            throw ApiProblemFactory.CreateRefused($"User '{name}' not found. List users with 'gantry user ls'.");

        // Checking a password takes long enough for it to be replaced meanwhile.
        if (verified is not null && verified.PasswordHash != user.PasswordHash)
            throw ApiProblemFactory.CreateWrongPassword("Wrong user name or password.");
        return CredentialParent.FromUser(user);
    }

    private ValueTask<(Credential, EncodedCredential)> AddAsync(
        string? owner,
        CreateCredentialRequest request,
        CredentialPurpose purpose,
        RequestContext call,
        CancellationToken ct,
        ClusterLocator? locator = null,
        User? verified = null
    )
    {
        var kind = request.Kind;
        var name = request.Name;
        var isLogin = CredentialRules.IsLogin(purpose);
        var user = owner ?? name;
        var encoded = new EncodedCredential(
            kind,
            ids.CreateCredentialId(),
            Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretBytes))
        )
        {
            Suffix = locator?.ToSuffix() ?? "",
        };
        var now = time.GetUtcNow();
        var created = new Credential(encoded.Id, kind, user, name, now, now.AddSeconds(request.LifeSeconds))
        {
            Roles = request.Roles ?? [],
            IsPollOnly = request.IsPollOnly,
            Purpose = purpose,
            Labels = request.Labels ?? ReadOnlyDictionary<string, string>.Empty,
            SecretHash = encoded.ComputeSecretHash(),
            Secret = kind == CredentialKind.AccessKey ? cipher.Seal(Encoding.ASCII.GetBytes(encoded.Secret)) : [],
        };
        return store.UpdateAsync(
            tx =>
            {
                if (owner is null)
                    TokenOwnerWriter.Put(tx, created, call.Actor);
                var stored = created with
                {
                    Parent = CredentialRules.IsBuiltIn(created) ? null : GetParent(tx.State, user, verified),
                    Creators = CredentialLineage.FindCreators(tx.State, call.Caller),
                };
                if (request.AllowsCurrentUse)
                    stored = AllowCurrentUse(tx, stored, hasOwnUser: owner is null);
                RemoveForgotten(tx, now);
                tx.Put(stored);
                tx.AddEvent(
                    call.Actor.CreateEvent(
                        now,
                        isLogin ? EventType.UserLoggedIn : EventType.CredentialCreated,
                        isLogin
                            ? $"{user} logged in from {name}."
                            : $"{call.Actor} created {name} for {user}, valid until {created.ExpiresAt:u}{FormatAllowance(stored)}."
                    )
                );
                return (stored, encoded);
            },
            call.IsDryRun,
            ct
        );
    }
}
