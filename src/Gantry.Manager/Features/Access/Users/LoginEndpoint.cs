using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Users;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>
/// Logs users in and out. Attempts are rate-limited per address, so an attacker cannot lock out other users.
/// </summary>
internal sealed class LoginEndpoint(
    StateStore store,
    TimeProvider time,
    CredentialOperations credentialOperations,
    UserOperations userOperations,
    TotpOperations totp,
    DeniedRequestRecorder deniedRequests
)
{
    private readonly LoginRateLimiter _limits = new(time);

    public async Task LogInAsync(HttpContext http, CancellationToken ct)
    {
        var request = (await MutatingApiRequest.ReadAsync(http)).Read<LoginRequest>();
        var address = Begin(http, request.User);
        if (request.Code is { } code)
            await CreateFirstAsync(request, code, address, ct);
        var user = store.Current.FindUser(request.User);
        await VerifyAsync(request, address, ct);
        _limits.RecordSuccess(http.Connection.RemoteIpAddress, request.User);
        var kind = request.Browser ? CredentialKind.Session : CredentialKind.Token;
        var (credential, encoded) = await credentialOperations.LogInAsync(
            new Actor(request.User, address),
            kind,
            request.Name,
            lifetime: null,
            ct,
            verified: user
        );
        if (request.Browser)
            await SetCookieAsync(http, credential, encoded);
        await ApiRouteTable.WriteAsync(
            http,
            new LoginResponse(UserItemMapper.ToItem(credential), request.Browser ? null : encoded.ToString())
        );
    }

    /// <summary>
    /// Requires the old password, so that an unattended session is not enough to take over the account.
    /// </summary>
    public async Task<User> ChangePasswordAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A password");
        var (body, name, address) = (
            request.Read<ChangePasswordRequest>(),
            request.Caller.Name,
            request.Http.Connection.RemoteIpAddress
        );
        Begin(request.Http, name);
        if (!await MatchesAsync(name, body.Current, request.Aborted))
            throw ApiProblemFactory.CreateWrongPassword("Wrong current password.");
        _limits.RecordSuccess(address, name);
        return await userOperations.StoreAsync(
            name,
            new PutUserRequest(Password: body.New),
            new(MustExist: true),
            request.Context,
            request.Aborted
        );
    }

    /// <inheritdoc cref="ChangePasswordAsync"/>
    public async Task<User> ChangeTotpAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A one-time password");
        var (body, name) = (request.Read<TotpRequest>(), request.Caller.Name);
        Begin(request.Http, name);
        if (!await MatchesAsync(name, body.Password, request.Aborted))
            throw ApiProblemFactory.CreateWrongPassword("Wrong password.");
        var user = await totp.ChangeAsync(body, request.Context, request.Aborted);
        _limits.RecordSuccess(request.Http.Connection.RemoteIpAddress, name);
        return user;
    }

    public async Task SetCookieAsync(HttpContext http, Credential session, EncodedCredential encoded)
    {
        // The browser forgets its old cookie, so nobody could log out of that session any more.
        if (SessionCookie.Read(http.Request) is { } old && credentialOperations.Authenticate(old) is { } owner)
            await credentialOperations.RevokeAsync(
                old.Id,
                new RequestContext(new Actor(owner.Name, RouteAccessCheck.GetClientAddress(http))),
                http.RequestAborted
            );
        http.Response.Cookies.Append(
            SessionCookie.Name,
            encoded.ToString(),
            SessionCookie.CreateOptions(session.ExpiresAt)
        );
    }

    public async Task LogOutAsync(HttpContext http, CancellationToken ct)
    {
        var caller = http.Caller;
        if (caller.Credential is { } credential)
            await credentialOperations.RevokeAsync(credential, new RequestContext(caller), ct);
        http.Response.Cookies.Delete(SessionCookie.Name, SessionCookie.CreateOptions(time.GetUtcNow()));
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private async Task VerifyAsync(LoginRequest request, string address, CancellationToken ct)
    {
        try
        {
            if (!await MatchesAsync(request.User, request.Password, ct))
                throw ApiProblemFactory.CreateWrongPassword("Wrong user name or password.");
            await totp.VerifyAsync(request.User, request.Otp, ct);
        }
        catch (ApiProblemException ex) when (ex.Problem.Code == "login_failed")
        {
            // An unknown name is not recorded: it may be a password that was typed into the wrong field.
            var name = store.Current.FindUser(request.User)?.Name ?? "anonymous";
            await deniedRequests.RecordWrongPasswordAsync(new Actor(name, address));
            throw;
        }
    }

    // Takes as long for an unknown user.
    private Task<bool> MatchesAsync(string user, string password, CancellationToken ct) =>
        Task.Run(() => PasswordHasher.Matches(password, store.Current.FindUser(user)?.PasswordHash), ct);

    /// <returns>The caller's address, as text.</returns>
    private string Begin(HttpContext http, string user)
    {
        var address = RouteAccessCheck.GetClientAddress(http);
        if (_limits.Begin(http.Connection.RemoteIpAddress, user) is not { } wait)
            return address;
        http.Response.Headers.RetryAfter = wait.TotalSeconds.ToString("0", CultureInfo.InvariantCulture);
        throw ApiProblemFactory.CreateTooManyRequests(
            $"Too many failed logins from {address}. Try again in {wait.TotalSeconds:0} seconds."
        );
    }

    private async Task CreateFirstAsync(LoginRequest request, string code, string address, CancellationToken ct)
    {
        if (credentialOperations.FirstUserCode is not { } expected)
            throw ApiProblemFactory.CreateConflict(UserOperations.UsersExist);
        if (!CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(code), Encoding.UTF8.GetBytes(expected)))
            throw ApiProblemFactory.CreateWrongPassword(
                "Wrong code. Run 'gantry ui' on the server to get the correct one."
            );
        await userOperations.CreateFirstAsync(request.Password, new Actor(request.User, address), ct);
    }
}
