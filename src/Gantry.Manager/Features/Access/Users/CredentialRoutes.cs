using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Settings;
using Gantry.Model.Users;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Login, and the sessions, tokens and access keys of users.</summary>
internal sealed class CredentialRoutes(
    StateStore store,
    ServerRuntimeStatus server,
    ClusterCertificateAuthority authority,
    CredentialOperations credentialOperations,
    LoginEndpoint logins
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapStream(
            LoginApi.LogIn,
            new RouteMetadata(
                AccessLevel.Public,
                "Logs in with a user name and password, and returns a token or sets a session cookie."
            )
            {
                Problems = [429],
            },
            logins.LogInAsync
        );
        routes.MapStream(
            LoginApi.LogOut,
            new RouteMetadata(AccessLevel.Self, "Revokes the session or token of this request."),
            logins.LogOutAsync
        );
        routes.MapMutation(
            LoginApi.ChangePassword,
            new RouteMetadata(AccessLevel.Self, "Changes your own password and ends your sessions."),
            async request =>
            {
                var user = await logins.ChangePasswordAsync(request);
                request.Announce(UserReviews.ForOwnPassword(store.Current, request.Caller));
                return UserItemMapper.ToItem(user);
            }
        );
        routes.MapMutation(
            LoginApi.ChangeTotp,
            new RouteMetadata(AccessLevel.Self, "Turns one-time passwords on or off for your own logins."),
            async request =>
            {
                var user = await logins.ChangeTotpAsync(request);
                request.Announce(UserReviews.ForOwnTotp(user));
                return UserItemMapper.ToItem(user);
            }
        );
        routes.MapRead(
            AccessLevel.Self,
            StackScopedRoleAccess.None,
            LoginApi.GetCaller,
            "Returns your user name and permissions.",
            (http, _) => Task.FromResult(UserItemMapper.ToItem(store.Current, http.Caller))
        );
        routes.MapMutation(
            LoginApi.GetWebUiAccess,
            new RouteMetadata(
                AccessLevel.Admin,
                "Returns the address of the web UI and, if there are no users yet, the code for creating the first user there."
            ),
            request =>
            {
                request.RejectPrecondition("The code");
                return Task.FromResult(
                    new WebUiAccessResponse(server.PageAddress(), credentialOperations.FirstUserCode)
                );
            }
        );

        routes.MapList(
            AccessLevel.Self,
            UserApi.ListCredentials,
            "Returns your sessions, tokens and access keys. Administrators get those of all users.",
            http => CreateCredentialList(http.Caller),
            []
        );
        routes.MapMutation(
            UserApi.CreateCredential,
            new RouteMetadata(
                AccessLevel.Self,
                "Creates an API token or an access key. The complete token or key is only included in this response."
            ),
            CreateAsync
        );
        routes.MapMutation(
            UserApi.RevokeCredential,
            new RouteMetadata(
                AccessLevel.Self,
                "Revokes a session, token or access key. Open connections that use it are closed within seconds, and git sources that it has set up are paused."
            ),
            async request =>
            {
                request.RejectPrecondition("A token");
                var credential = ResolveCredential(
                    store.Current,
                    request.Caller,
                    request.Http.GetRouteText("credential")
                );
                if (credential.Id != request.Caller.Credential)
                    RejectLimitedCaller(request.Caller);
                var revoked = await credentialOperations.RevokeAsync(
                    credential.Id,
                    request.Context,
                    request.Aborted,
                    pausesSources: true
                );
                request.Announce(CredentialReviews.ForRevocation(revoked, request.Caller));
                return revoked;
            }
        );
    }

    private async Task<NewCredential> CreateAsync(MutatingApiRequest<CreateCredentialRequest> request)
    {
        request.RejectPrecondition("A token");
        var body = request.ReadBody();
        RejectLimitedCaller(request.Caller);
        RejectJobCaller(request.Caller);
        RejectOtherOwner(request, body.User);
        var isUser = UserOperations.IsValidName(request.Caller.Name);
        var owner = body.User ?? (isUser || request.Caller.Access < AccessLevel.Admin ? request.Caller.Name : null);
        var (created, encoded) = await credentialOperations.CreateAsync(
            owner,
            body,
            request.Context,
            request.Aborted,
            body.Kind == CredentialKind.Token ? Locate(request.Http, request.Caller) : null
        );
        if (request.WantsReview)
            request.Announce(
                CredentialReviews.ForCreation(store.Current, created, body.AllowsCurrentUse, hasOwnUser: owner is null)
            );
        return new NewCredential(UserItemMapper.ToItem(created), encoded.ToString());
    }

    // The address that the caller has used comes first: the advertised one may be private.
    private ClusterLocator Locate(HttpContext http, Caller caller)
    {
        var addresses = store.Current.GetManagerAddresses(server.ApiAddress);
        if (
            http.Request.IsHttps
            && Uri.TryCreate($"https://{http.Request.Host}", UriKind.Absolute, out var used)
            && !used.IsLoopback
        )
        {
            // The web UI has a port of its own.
            var port = caller.IsBrowser ? new Uri(server.ApiAddress).Port : used.Port;
            addresses.Insert(0, $"https://{used.Host}:{port}");
        }

        return new ClusterLocator(authority.Fingerprint, [.. addresses.Distinct()]);
    }

    private static void RejectOtherOwner(MutatingApiRequest request, string? user)
    {
        if (user is not null && user != request.Caller.Name && request.Caller.Access < AccessLevel.Admin)
            throw ApiProblemFactory.CreateForbidden(
                $"{request.Actor} can only create their own tokens. Leave out the user, or ask an administrator."
            );

        // Such a token depends on no account, so it would outlast the removal of the administrator who has created it.
        if (user == UserCredentialItem.AdminName && !RequestAuthenticator.IsLocalAdministrator(request.Http))
            throw ApiProblemFactory.CreateForbidden(
                "A token of the built-in administrator can only be created on the server's socket, without GANTRY_TOKEN. Run the command there, or name another user."
            );
    }

    // A new credential could have all of the user's permissions and outlive the limited one.
    private static void RejectLimitedCaller(Caller caller)
    {
        if (caller is { IsLimited: true, Access: < AccessLevel.Admin })
            throw ApiProblemFactory.CreateForbidden(
                $"This token has fewer permissions than {caller.Name}, so it cannot manage other tokens. Use a token that was created without --role, or log in with 'gantry login'."
            );
    }

    // It would turn access for one job into lasting access.
    private void RejectJobCaller(Caller caller)
    {
        if (caller.Credential is { } id && store.Current.Find(id)?.Purpose == CredentialPurpose.Job)
            throw ApiProblemFactory.CreateForbidden(
                "This token is valid for a week or less, so it cannot create other tokens. Log in with 'gantry login'."
            );
    }

    private static bool IsVisible(Caller caller, Credential credential) =>
        caller.Access >= AccessLevel.Admin || credential.User == caller.Name;

    /// <param name="text">An ID, a unique prefix of one, or a name.</param>
    private static Credential ResolveCredential(Snapshot state, Caller caller, string text)
    {
        var mine = AdminCredential.ListWithOthers(state).Where(c => IsVisible(caller, c)).ToList();
        return (
            mine.Where(c => c.Id.ToString().StartsWith(text, StringComparison.Ordinal))
                .Concat(mine.Where(c => c.Name == text))
                .Distinct()
                .ToList()
        ) switch
        {
            [var one] => one,
            [] => throw ApiProblemFactory.CreateNotFound(
                $"Token '{text}' not found. List tokens with 'gantry token ls'."
            ),
            var several => throw ApiProblemFactory.CreateAmbiguous(
                $"'{text}' matches {several.Count} tokens: {string.Join(", ", several.Select(c => c.Id))}. Use one of these."
            ),
        };
    }

    private static WatchableList<UserCredentialItem> CreateCredentialList(Caller caller) =>
        new(
            state =>
                AdminCredential
                    .ListWithOthers(state)
                    .Where(c => IsVisible(caller, c))
                    .OrderBy(c => c.User, StringComparer.Ordinal)
                    .ThenBy(c => c.CreatedAt)
                    .Select(UserItemMapper.ToItem),
            item => item.Id.ToString(),
            (state, id) =>
                AdminCredential.Find(state, CredentialId.Parse(id)) is { } credential && IsVisible(caller, credential)
                    ? UserItemMapper.ToItem(credential)
                    : null,
            (state, change) =>
                change switch
                {
                    ObjectChange.Of<Credential> { Latest: var credential } => [$"{credential.Id}"],
                    ObjectChange.Of<ClusterSettings> => [$"{AdminCredential.GetId(state)}"],
                    _ => [],
                }
        );
}
