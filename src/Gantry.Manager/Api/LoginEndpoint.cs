using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Api.Views;
using Gantry.Manager.Control;
using Gantry.Manager.Security;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Users;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api;

/// <summary>Logs users in and out. Guessing is slowed down for each address, so that nobody is locked out by others.</summary>
internal sealed class LoginEndpoint(ControlApiDependencies api)
{
    private readonly LoginRateLimiter _limits = new(api.Time);

    public async Task LogInAsync(HttpContext http, CancellationToken ct)
    {
        var request = RequestParser.Read<LoginRequest>((await MutatingApiRequest.ReadAsync(http)).Body);
        var address = Begin(http, request.User);
        if (request.Code is { } code)
            await CreateFirstAsync(request, code, address, ct);
        if (await api.Commands.Credentials.LogInAsync(request, address, ct) is not var (credential, text))
            throw ApiProblemFactory.WrongPassword("Wrong user name or password.");
        _limits.Succeed(http.Connection.RemoteIpAddress, request.User);
        if (request.Browser)
        {
            // The browser forgets its old cookie, so nobody could log out of that session any more.
            if (SessionCookie.Of(http.Request) is { } old && api.Commands.Credentials.Authenticate(old) is { } owner)
                await api.Commands.Credentials.RevokeAsync(old.Id, new Actor(owner.Name, address), dryRun: false, ct);
            http.Response.Cookies.Append(SessionCookie.Name, text.ToString(), SessionCookie.Options(credential.ExpiresAt));
        }

        await ApiRouteTable.WriteAsync(http, new LoginResponse(UserItemMapper.Of(credential), request.Browser ? null : text.ToString()), ApiJsonContext.Default.LoginResponse);
    }

    /// <summary>Whoever finds an open session cannot take over the account: the old password is needed, too.</summary>
    public async Task<User> ChangePasswordAsync(MutatingApiRequest request)
    {
        request.RefuseCondition("A password");
        var (asked, name, address) = (request.Read<ChangePasswordRequest>(), request.Caller.Name, request.Http.Connection.RemoteIpAddress);
        Begin(request.Http, name);
        if (api.Store.Current.FindUser(name) is not { } user || !await Task.Run(() => PasswordHasher.Matches(asked.Current, user.PasswordHash), request.Aborted))
            throw ApiProblemFactory.WrongPassword("Wrong current password.");
        _limits.Succeed(address, name);
        return ChangeResponseMapper.Done(await api.Commands.Users.StoreAsync(name, new PutUserRequest(Password: asked.New), new(MustExist: true), request.Actor, request.IsDryRun, request.Aborted));
    }

    public async Task LogOutAsync(HttpContext http, CancellationToken ct)
    {
        var caller = http.Caller;
        if (caller.Credential is { } credential)
            await api.Commands.Credentials.RevokeAsync(credential, caller.Actor, dryRun: false, ct);
        http.Response.Cookies.Delete(SessionCookie.Name, SessionCookie.Options(api.Time.GetUtcNow()));
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <returns>The caller's address, as text.</returns>
    private string Begin(HttpContext http, string user)
    {
        var address = RouteAccessCheck.AddressOf(http);
        if (_limits.Begin(http.Connection.RemoteIpAddress, user) is not { } wait)
            return address;
        http.Response.Headers.RetryAfter = wait.TotalSeconds.ToString("0", CultureInfo.InvariantCulture);
        throw ApiProblemFactory.TooManyRequests($"Too many failed logins from {address}. Try again in {wait.TotalSeconds:0} seconds.");
    }

    private async Task CreateFirstAsync(LoginRequest request, string code, string address, CancellationToken ct)
    {
        if (api.Commands.Credentials.FirstUserCode is not { } expected)
            throw ApiProblemFactory.Conflict(UserOperations.UsersExist);
        if (!CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(code), Encoding.UTF8.GetBytes(expected)))
            throw ApiProblemFactory.WrongPassword("Wrong code. Run 'gantry ui' on the server to get the correct one.");
        ChangeResponseMapper.Done(await api.Commands.Users.CreateFirstAsync(request.Password, new Actor(request.User, address), ct));
    }
}

/// <summary>The cookie of a browser that has logged in. Scripts cannot read it, and other sites' pages do not send it.</summary>
internal static class SessionCookie
{
    public const string Name = "__Host-gantry";

    /// <returns>Null if the request has none, or one that is no session's.</returns>
    public static EncodedCredential? Of(HttpRequest request) =>
        EncodedCredential.TryParse(request.Cookies[Name] ?? "", out var session) && session.Kind == CredentialKind.Session ? session : null;

    public static CookieOptions Options(DateTimeOffset expires) => new() { HttpOnly = true, Secure = true, SameSite = SameSiteMode.Strict, Path = "/", Expires = expires };
}
