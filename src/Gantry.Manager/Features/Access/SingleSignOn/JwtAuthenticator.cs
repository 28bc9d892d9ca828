using System.Collections.Concurrent;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Transport;
using Gantry.Model.Users;
using Gantry.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace Gantry.Manager.Features.Access.SingleSignOn;

/// <summary>
/// Authenticates a bearer JWT as the user whose <see cref="TrustRule"/> it matches. It uses the validator of the framework's
/// JWT handler directly, because rules add issuers while the server runs.
/// </summary>
internal sealed class JwtAuthenticator(StateStore store, DeniedRequestRecorder denied, TimeProvider time) : IDisposable
{
    /// <summary>Every JWT begins with <c>{"</c> in base64.</summary>
    private const string Prefix = "Bearer eyJ";

    private static readonly string UploadRoute = $"GET {ImageApi.Upload.Path}";
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(1);

    private readonly Lazy<HttpClient> _http = new(() =>
        new HttpClient { Timeout = SingleSignOnFeature.ProviderTimeout, MaxResponseContentBufferSize = 1 << 20 }
    );
    private readonly ConcurrentDictionary<string, ConfigurationManager<OpenIdConnectConfiguration>> _issuers = new();

    public Task InvokeAsync(HttpContext http, RequestDelegate next) =>
        http.Request.Headers.Authorization is [{ } header]
        && header.StartsWith(Prefix, StringComparison.Ordinal)
        && header.AsSpan().Count('.') == 2
            ? ServeAsync(http, header["Bearer ".Length..], next)
            : next(http);

    public void Dispose()
    {
        if (_http.IsValueCreated)
            _http.Value.Dispose();
    }

    private async Task ServeAsync(HttpContext http, string text, RequestDelegate next)
    {
        var token = Parse(text) ?? throw await RejectAsync(http, "the token is damaged", "It is not a JWT.");
        if (await FindProblemAsync(token) is { } problem)
            throw await RejectAsync(
                http,
                problem,
                $"It claims to be {token.Subject} of {token.Issuer}, for {string.Join(", ", token.Audiences)}."
            );
        if (FindUsers(token) is not [var user])
            throw await RejectAsync(
                http,
                "the token does not match the trust rules of exactly one user",
                $"It is {token.Subject} of {token.Issuer}."
            );
        var groups = user.Groups.Select(store.Current.FindUserGroup).ToList();

        // A large image can take longer than any token of a CI job lasts, and its upload cannot go on with another.
        var endsAtExpiry = http.GetEndpoint()?.DisplayName != UploadRoute;

        // Limited: a token that it created would outlive it.
        http.Features.Set(
            new AuthenticatedCaller(
                UserAccessResolver.Resolve(store.Current, user) with
                {
                    IsLimited = true,
                },
                HasLostAccess
            )
        );
        await next(http);

        bool HasLostAccess()
        {
            var state = store.Current;
            return (endsAtExpiry && HasExpired(token))
                || state.FindUser(user.Name) != user
                || !user.Groups.Select(state.FindUserGroup).SequenceEqual(groups);
        }
    }

    private static JsonWebToken? Parse(string text)
    {
        try
        {
            return new JsonWebToken(text);
        }
        catch (Exception ex) when (ex is ArgumentException or SecurityTokenException)
        {
            return null;
        }
    }

    private async Task<string?> FindProblemAsync(JsonWebToken token)
    {
        // Only issuers of rules are ever contacted.
        var rules = store
            .Current.Users.SelectMany(user => user.TrustRules ?? [])
            .Where(rule => rule.Issuer == token.Issuer)
            .ToList();
        if (rules.Count == 0)
            return "the issuer of the token is not trusted";
        var result = await new JsonWebTokenHandler().ValidateTokenAsync(
            token,
            new TokenValidationParameters
            {
                ConfigurationManager = _issuers.GetOrAdd(token.Issuer, CreateConfigurationManager),
                ValidIssuer = token.Issuer,
                ValidAudiences = rules.Select(rule => rule.Audience),
                ClockSkew = MaxClockSkew,
            }
        );
        return result switch
        {
            { IsValid: true } => null,
            { Exception: SecurityTokenExpiredException } => "the token has expired",
            { Exception: SecurityTokenInvalidAudienceException } => "the token is for another audience",
            { Exception: SecurityTokenInvalidSignatureException } =>
                "the token is not signed by its issuer, or the issuer did not answer",
            _ => "the token is not valid",
        };
    }

    private ConfigurationManager<OpenIdConnectConfiguration> CreateConfigurationManager(string issuer) =>
        new(
            $"{issuer.TrimEnd('/')}/.well-known/openid-configuration",
            new OpenIdConnectConfigurationRetriever(),
            new HttpDocumentRetriever(_http.Value) { RequireHttps = !new Uri(issuer).IsLoopback }
        )
        {
            RefreshInterval = SingleSignOnFeature.KeyRefreshInterval,
        };

    private bool HasExpired(JsonWebToken token) => time.GetUtcNow().UtcDateTime - MaxClockSkew > token.ValidTo;

    private List<User> FindUsers(JsonWebToken token) =>
        [.. store.Current.Users.Where(user => user.TrustRules?.Any(rule => Matches(rule, token)) == true)];

    private static bool Matches(TrustRule rule, JsonWebToken token) =>
        rule.Issuer == token.Issuer
        && token.Audiences.Contains(rule.Audience)
        && rule.Claims.All(required =>
            token.Claims.Any(claim => claim.Type == required.Key && Matches(required.Value, claim.Value))
        );

    private static bool Matches(string pattern, string value) =>
        pattern.EndsWith('*') ? value.StartsWith(pattern[..^1], StringComparison.Ordinal) : value == pattern;

    private async Task<ApiProblemException> RejectAsync(HttpContext http, string reason, string detail)
    {
        await denied.RecordLoginAsync(http, reason, detail);
        return ApiProblemFactory.CreateUnauthorized(
            $"The request was refused, because {reason}. An administrator can see the trust rules with 'gantry user inspect'."
        );
    }
}
