using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Transport;
using Gantry.Model.Api;

namespace Gantry.Manager.Features.Access.SingleSignOn;

/// <summary>The API routes of a login through an identity provider.</summary>
internal sealed class SingleSignOnRoutes(OidcLogin login) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapRead(
            AccessLevel.Public,
            StackScopedRoleAccess.None,
            LoginApi.GetMethods,
            "Returns whether single sign-on is set up.",
            (_, _) => Task.FromResult(new LoginMethods(login.IsEnabled))
        );
        routes.MapStream(
            LoginApi.BeginSso,
            new RouteMetadata(AccessLevel.Public, "Redirects a browser to the identity provider.")
            {
                Query =
                [
                    (
                        OidcLogin.ChallengeParameter,
                        "SHA-256 of a random verifier, hexadecimal. The login then ends with a code instead of a session."
                    ),
                ],
                Problems = [404],
            },
            (http, _) => login.BeginAsync(http)
        );
        routes.MapStream(
            LoginApi.FinishSso,
            new RouteMetadata(AccessLevel.Public, "Receives a browser from the identity provider.")
            {
                AcceptsAnyQuery = true,
                Problems = [404],
            },
            (http, _) => login.ReceiveAsync(http)
        );
        routes.MapStream(
            LoginApi.RedeemSsoCode,
            new RouteMetadata(AccessLevel.Public, "Exchanges the code of a login for a token."),
            async (http, ct) =>
            {
                var request = (await MutatingApiRequest.ReadAsync(http)).Read<SsoTokenRequest>();
                await ApiRouteTable.WriteAsync(
                    http,
                    await login.RedeemAsync(request, RouteAccessCheck.GetClientAddress(http), ct)
                );
            }
        );
    }
}
