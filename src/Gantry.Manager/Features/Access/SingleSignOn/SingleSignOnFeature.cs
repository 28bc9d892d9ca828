using Gantry.Client.Routes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Transport;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Gantry.Manager.Features.Access.SingleSignOn;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class SingleSignOnFeature
{
    public static readonly TimeSpan ProviderTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A token with an unknown key makes Gantry fetch the keys of its issuer, at most this often.</summary>
    public static readonly TimeSpan KeyRefreshInterval = TimeSpan.FromSeconds(10);

    public static IServiceCollection AddSingleSignOn(this IServiceCollection services)
    {
        // By default the keys are fetched in the background, so the first request after a rotation is refused.
        AppContext.SetSwitch("Switch.Microsoft.IdentityModel.UpdateConfigAsBlocking", true);
        return services
            .AddSingleton<JwtAuthenticator>()
            .AddSingleton<OidcLogin>()
            .AddSingleton<IApiRoutes, SingleSignOnRoutes>();
    }

    /// <param name="settings">Null leaves single sign-on off.</param>
    public static IServiceCollection AddIdentityProvider(this IServiceCollection services, OidcSettings? settings)
    {
        if (settings is null)
            return services;

        // The keys protect only logins in progress. By default, they would be written to the home directory.
        services.AddSingleton(settings).AddDataProtection().UseEphemeralDataProtectionProvider();
        services.AddSingleton(new IdentityProvider(settings.Issuer));
        services.AddAuthentication().AddOpenIdConnect(options => Configure(options, settings));
        return services;
    }

    private static void Configure(OpenIdConnectOptions options, OidcSettings settings)
    {
        (options.Authority, options.ClientId, options.ClientSecret) = (
            settings.Issuer,
            settings.ClientId,
            settings.ClientSecret
        );
        options.RequireHttpsMetadata = !new Uri(settings.Issuer).IsLoopback;
        options.BackchannelTimeout = ProviderTimeout;
        options.RefreshInterval = KeyRefreshInterval;
        (options.ResponseType, options.ResponseMode) = (
            OpenIdConnectResponseType.Code,
            OpenIdConnectResponseMode.Query
        );
        options.CorrelationCookie.SameSite = options.NonceCookie.SameSite = SameSiteMode.Lax;
        options.CallbackPath = LoginApi.FinishSso.Path;
        options.Scope.Clear();
        foreach (var scope in settings.Scopes.Prepend(OpenIdConnectScope.OpenId).Distinct())
            options.Scope.Add(scope);
        (options.MapInboundClaims, options.GetClaimsFromUserInfoEndpoint) = (false, true);
        foreach (var claim in (string[])[settings.UserClaim, settings.GroupsClaim, OidcLogin.EmailVerifiedClaim])
            options.ClaimActions.MapJsonKey(claim, claim);
        if (settings.GroupsClaim.Split('.') is [var parent, _, ..])
            options.ClaimActions.MapCustomJson(parent, JsonClaimValueTypes.Json, user =>
                user.TryGetProperty(parent, out var value) ? value.GetRawText() : null
            );

        // Never used: the events below answer the request, and Gantry has its own sessions.
        options.SignInScheme = "gantry";
        options.Events.OnTicketReceived = context =>
        {
            context.HandleResponse();
            return GetLogin(context.HttpContext)
                .CompleteAsync(context.HttpContext, context.Principal!, context.Properties!);
        };
        options.Events.OnRemoteFailure = context =>
        {
            context.HandleResponse();
            return GetLogin(context.HttpContext)
                .RejectAsync(context.HttpContext, "single sign-on failed", context.Failure?.Message ?? "");
        };
    }

    private static OidcLogin GetLogin(HttpContext http) => http.RequestServices.GetRequiredService<OidcLogin>();
}
