using Gantry.Model.Users;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>
/// The cookie of a browser that has logged in. Scripts cannot read it, and other sites' pages do not send it.
/// </summary>
internal static class SessionCookie
{
    public const string Name = "__Host-gantry";

    /// <returns>Null if the cookie is missing or does not contain a session credential.</returns>
    public static EncodedCredential? Read(HttpRequest request) =>
        EncodedCredential.TryParse(request.Cookies[Name] ?? "", out var session)
        && session.Kind == CredentialKind.Session
            ? session
            : null;

    public static CookieOptions CreateOptions(DateTimeOffset expires) =>
        new()
        {
            HttpOnly = true,
            Secure = true,
            SameSite = SameSiteMode.Strict,
            Path = "/",
            Expires = expires,
        };
}
