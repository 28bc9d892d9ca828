using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Managers;
using Gantry.Model.Users;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>
/// Authenticates requests. On the socket, file permissions decide: root and the group gantry have access, and a token
/// limits it. Over the network, users need a token or the cookie of a session, and nodes their certificate.
/// </summary>
internal sealed class RequestAuthenticator(
    AdminToken token,
    CredentialOperations credentials,
    NodeAuthenticator nodeAuthenticator
)
{
    private const string Scheme = "Bearer ";

    public static bool IsLocalAdministrator(HttpContext http) =>
        http.Connection.LocalIpAddress is null && http.Request.Headers.Authorization.Count == 0;

    /// <exception cref="ApiProblemException">The client's certificate is invalid; the message tells it why.</exception>
    public Caller? Authenticate(HttpContext http)
    {
        // restic sends an empty user and password if it has none.
        if (http.Request.Headers.Authorization == "Basic Og==" && http.Request.Path.StartsWithSegments("/v1/link"))
            http.Request.Headers.Authorization = default;
        if (IsLocalAdministrator(http))
            return new Caller("local", AccessLevel.Admin);
        return http.Request.Headers.Authorization.Count > 0 || http.Request.Cookies.ContainsKey(SessionCookie.Name)
            ? AuthenticateUser(http)
            : AuthenticateNode(http);
    }

    /// <returns>Null if the token or cookie is invalid or has expired.</returns>
    public Caller? AuthenticateUser(HttpContext http)
    {
        var header = http.Request.Headers.Authorization.ToString();
        if (RequestSignature.TryParse(header, out var signature))
        {
            http.Features.Set(signature);
            return credentials.Authenticate(
                signature,
                http.Request.Method,
                $"{http.Request.Path.ToUriComponent()}{http.Request.QueryString}"
            );
        }

        if (header.Length > 0)
            return header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
                ? AuthenticateToken(http, header[Scheme.Length..].Trim())
                : null;
        return SessionCookie.Read(http.Request) is { } session ? credentials.Authenticate(session) : null;
    }

    private Caller? AuthenticateNode(HttpContext http) =>
        http.Connection.ClientCertificate is { } certificate
            ? nodeAuthenticator.Authenticate(certificate, http.Request.Path.Value) switch
            {
                NodeAuthenticationResult.AuthenticatedNode(var node, var authority, var key) => new Caller(
                    $"node {node}",
                    AccessLevel.Node
                )
                {
                    Node = node,
                    Authority = authority,
                    KeyHash = key,
                },
                NodeAuthenticationResult.AuthenticationFailed(var reason) => throw ApiProblemFactory.CreateForbidden(
                    reason
                ),
                NodeAuthenticationResult.Revoked(var reason) => throw RejectRevoked(http, reason),
                var other => throw new InvalidOperationException($"Unexpected authentication result: {other}."),
            }
            : null;

    private static ApiProblemException RejectRevoked(HttpContext http, string reason)
    {
        http.Response.Headers[ManagerLinkProtocol.RevokedHeader] = "true";
        return ApiProblemFactory.CreateForbidden(reason);
    }

    private Caller? AuthenticateToken(HttpContext http, string text)
    {
        if (EncodedCredential.TryParse(text, out var credential))
            return credential.Kind == CredentialKind.Token ? credentials.Authenticate(credential) : null;
        if (!token.Matches(text) || credentials.IsAdminTokenRevoked)
            return null;
        var caller = new Caller(UserCredentialItem.AdminName, AccessLevel.Admin);
        http.Features.Set(new AuthenticatedCaller(caller, () => credentials.IsAdminTokenRevoked));
        return caller;
    }
}
