using System.Collections.Concurrent;
using System.Security.Claims;
using System.Security.Cryptography;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Users;
using Gantry.Store;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Gantry.Manager.Features.Access.SingleSignOn;

/// <summary>Turns a login at the identity provider into a session, or into a code for the command line. See decision 0047.</summary>
internal sealed class OidcLogin(
    StateStore store,
    CredentialOperations credentials,
    LoginEndpoint logins,
    DeniedRequestRecorder denied,
    TimeProvider time,
    OidcSettings? settings = null
)
{
    public const string EmailVerifiedClaim = "email_verified";
    public const string ChallengeParameter = "challenge";

    private const string Scheme = OpenIdConnectDefaults.AuthenticationScheme;

    /// <summary>Gantry learns of a change at the provider only at the next login.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(24);

    private static readonly TimeSpan CodeLifetime = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, PendingLogin> _codes = new();

    public bool IsEnabled => settings is not null;

    private OidcSettings Settings =>
        settings
        ?? throw ApiProblemFactory.CreateNotFound(
            "Single sign-on is not set up on the leading manager. See --oidc-issuer."
        );

    /// <summary>Redirects to the identity provider.</summary>
    public async Task BeginAsync(HttpContext http)
    {
        var (issuer, properties) = (Settings.Issuer, new AuthenticationProperties { RedirectUri = "/" });
        properties.SetString(ChallengeParameter, http.GetQueryText(ChallengeParameter));
        await using var scope = CreateScope(http);
        try
        {
            await http.ChallengeAsync(Scheme, properties);
        }
        catch (Exception ex)
            when (ex is InvalidOperationException or HttpRequestException or OpenIdConnectProtocolException)
        {
            await RejectAsync(
                http,
                "the identity provider did not answer",
                $"{issuer}: {ex.GetBaseException().Message}"
            );
        }
    }

    /// <summary>Lets the framework's handler check the answer of the provider. It then calls one of the next two methods.</summary>
    public async Task ReceiveAsync(HttpContext http)
    {
        _ = Settings;
        await using var scope = CreateScope(http);
        var handler = await scope
            .ServiceProvider.GetRequiredService<IAuthenticationHandlerProvider>()
            .GetHandlerAsync(http, Scheme);
        await ((IAuthenticationRequestHandler)handler!).HandleRequestAsync();
    }

    public async Task CompleteAsync(HttpContext http, ClaimsPrincipal claims, AuthenticationProperties properties)
    {
        var (address, ct) = (RouteAccessCheck.GetClientAddress(http), http.RequestAborted);
        var (user, problem) = await store.UpdateAsync(tx => StoreUser(tx, claims, address), ct);
        if (user is null)
        {
            await RejectAsync(http, "the user is not allowed", problem ?? "");
        }
        else if (properties.GetString(ChallengeParameter) is { } challenge)
        {
            await WriteTextAsync(
                http,
                $"Enter this code in the 'gantry login' that you started yourself. Never give it to anybody else.\n\n{CreateCode(user, challenge)}\n"
            );
        }
        else
        {
            var (session, encoded) = await credentials.LogInAsync(
                new Actor(user.Name, address),
                CredentialKind.Session,
                name: null,
                Lifetime,
                ct
            );
            await logins.SetCookieAsync(http, session, encoded);
            http.Response.Redirect("/");
        }
    }

    public async Task RejectAsync(HttpContext http, string reason, string detail)
    {
        await denied.RecordLoginAsync(http, reason, detail);
        http.Response.StatusCode = StatusCodes.Status401Unauthorized;
        await WriteTextAsync(
            http,
            $"You are not logged in, because {reason}.\n\n{detail}\n\nLocal users can still log in with their password.\n"
        );
    }

    /// <summary>Exchanges a code for a token. A code works once.</summary>
    public async Task<LoginResponse> RedeemAsync(SsoTokenRequest request, string address, CancellationToken ct)
    {
        if (
            !_codes.TryRemove(request.Code.Trim(), out var login)
            || login.ExpiresAt < time.GetUtcNow()
            || login.Challenge != SsoTokenRequest.ComputeChallenge(request.Verifier)
        )
            throw ApiProblemFactory.CreateWrongPassword(
                "The code is wrong, has expired, or belongs to another login. Run 'gantry login --sso' again."
            );
        var (token, encoded) = await credentials.LogInAsync(
            new Actor(login.User, address),
            CredentialKind.Token,
            request.Name,
            Lifetime,
            ct
        );
        return new LoginResponse(UserItemMapper.ToItem(token), $"{encoded}");
    }

    // The handlers keep the state of a request, and the pipeline gives every request the root services.
    private static AsyncServiceScope CreateScope(HttpContext http)
    {
        var scope = http.RequestServices.CreateAsyncScope();
        http.RequestServices = scope.ServiceProvider;
        return scope;
    }

    private static Task WriteTextAsync(HttpContext http, string text)
    {
        var response = http.Response;
        (response.ContentType, response.Headers.XContentTypeOptions, response.Headers.CacheControl) = (
            "text/plain; charset=utf-8",
            "nosniff",
            "no-store"
        );
        return response.WriteAsync(text, http.RequestAborted);
    }

    // A known user who has lost all groups is stored too, so that their tokens lose their roles.
    private (User? User, string? Problem) StoreUser(Transaction tx, ClaimsPrincipal claims, string address)
    {
        var now = time.GetUtcNow();
        var (user, problem) = ExternalUserMapper.Map(tx.State, Settings, claims, now);
        if (user is null)
            return (null, problem);
        var (before, hasRoles) = (tx.State.FindUser(user.Name), user.Groups.Count + user.Roles.Count > 0);
        if (user != before && (hasRoles || before is not null))
        {
            tx.Put(user);
            var message =
                $"The identity provider gave user {user.Name} the groups: {string.Join(", ", user.Groups.DefaultIfEmpty("none"))}.";
            tx.AddEvent(
                new Actor(user.Name, address).CreateEvent(
                    now,
                    before is null ? EventType.UserCreated : EventType.UserUpdated,
                    message
                )
            );
        }

        return hasRoles
            ? (user, null)
            : (
                null,
                $"No group in the claim '{Settings.GroupsClaim}' of {user.Name} exists in Gantry. The provider sent: {string.Join(", ", ExternalUserMapper.ReadGroups(Settings, claims).DefaultIfEmpty("none"))}. See 'gantry group ls'."
            );
    }

    private string CreateCode(User user, string challenge)
    {
        var (code, now) = (RandomNumberGenerator.GetHexString(32, lowercase: true), time.GetUtcNow());
        foreach (var old in _codes.Where(entry => entry.Value.ExpiresAt < now))
            _codes.TryRemove(old);
        _codes[code] = new PendingLogin(user.Name, challenge, now + CodeLifetime);
        return code;
    }

    private sealed record PendingLogin(string User, string Challenge, DateTimeOffset ExpiresAt);
}
