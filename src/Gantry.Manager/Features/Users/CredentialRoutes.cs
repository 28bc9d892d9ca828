using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Users;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Users;

/// <summary>Login, and the sessions, tokens and access keys of users.</summary>
internal sealed class CredentialRoutes(
    StateStore store,
    ServerRuntimeStatus server,
    CredentialOperations credentialOperations,
    LoginEndpoint logins
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapStream(
            "/v1/login",
            new RouteMetadata(
                AccessLevel.Public,
                "Logs in with a user name and password, and returns a token or sets a session cookie."
            )
            {
                Request = typeof(LoginRequest),
                Response = typeof(LoginResponse),
                Problems = [429],
            },
            logins.LogInAsync,
            HttpMethods.Post
        );
        routes.MapStream(
            "/v1/logout",
            new RouteMetadata(AccessLevel.Self, "Revokes the session or token of this request."),
            logins.LogOutAsync,
            HttpMethods.Post
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/me/password",
            new RouteMetadata(AccessLevel.Self, "Changes your own password and ends your sessions.")
            {
                Request = typeof(ChangePasswordRequest),
                Response = typeof(UserItem),
            },
            async request =>
                ApiResponse.FromJson(
                    UserItemMapper.ToItem(await logins.ChangePasswordAsync(request)),
                    ApiJsonContext.Default.UserItem
                )
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/me/totp",
            new RouteMetadata(AccessLevel.Self, "Turns one-time passwords on or off for your own logins.")
            {
                Request = typeof(TotpRequest),
                Response = typeof(UserItem),
            },
            async request =>
                ApiResponse.FromJson(
                    UserItemMapper.ToItem(await logins.ChangeTotpAsync(request)),
                    ApiJsonContext.Default.UserItem
                )
        );
        routes.MapRead(
            AccessLevel.Self,
            StackScopedRoleAccess.None,
            "/v1/me",
            "Returns your user name and permissions.",
            (http, _) => Task.FromResult(UserItemMapper.ToItem(http.Caller)),
            ApiJsonContext.Default.CallerItem
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/first-user-code",
            new RouteMetadata(
                AccessLevel.Admin,
                "Returns the address of the web UI and, if there are no users yet, the code for creating the first user there."
            )
            {
                Response = typeof(WebUiAccessResponse),
            },
            request =>
            {
                request.RejectPrecondition("The code");
                return Task.FromResult(
                    ApiResponse.FromJson(
                        new WebUiAccessResponse(server.PageAddress(), credentialOperations.FirstUserCode),
                        ApiJsonContext.Default.WebUiAccessResponse
                    )
                );
            }
        );

        routes.MapList(
            AccessLevel.Self,
            "/v1/credentials",
            "Returns your sessions, tokens and access keys. Administrators get those of all users.",
            http => CreateCredentialList(http.Caller),
            []
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/credentials",
            new RouteMetadata(
                AccessLevel.Self,
                "Creates an API token or an access key. The complete token or key is only included in this response."
            )
            {
                Request = typeof(CreateCredentialRequest),
                Response = typeof(NewCredential),
            },
            async request =>
            {
                request.RejectPrecondition("A token");
                var body = request.Read(ApiJsonContext.Default.CreateCredentialRequest);
                RejectLimitedCaller(request.Caller);
                if (body.User is { } other && other != request.Caller.Name && request.Caller.Access < AccessLevel.Admin)
                    throw ApiProblemFactory.CreateForbidden(
                        $"{request.Actor} can only create their own tokens. Leave out the user, or ask an administrator."
                    );
                var (created, encoded) = ChangeResponseMapper.GetResultOrThrow(
                    await credentialOperations.CreateAsync(
                        body.User ?? request.Caller.Name,
                        body,
                        request.Actor,
                        request.IsDryRun,
                        request.Aborted
                    )
                );
                return ApiResponse.FromJson(
                    new NewCredential(UserItemMapper.ToItem(created), encoded.ToString()),
                    ApiJsonContext.Default.NewCredential
                );
            }
        );
        routes.MapMutation(
            HttpMethods.Delete,
            "/v1/credentials/{credential}",
            new RouteMetadata(
                AccessLevel.Self,
                "Revokes a session, token or access key. Open connections that use it are closed within seconds."
            )
            {
                Response = typeof(UserCredentialItem),
            },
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
                return ApiResponse.FromJson(
                    UserItemMapper.ToItem(
                        ChangeResponseMapper.GetResultOrThrow(
                            await credentialOperations.RevokeAsync(
                                credential.Id,
                                request.Actor,
                                request.IsDryRun,
                                request.Aborted
                            )
                        )
                    ),
                    ApiJsonContext.Default.UserCredentialItem
                );
            }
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

    private static bool IsVisible(Caller caller, Credential credential) =>
        caller.Access >= AccessLevel.Admin || credential.User == caller.Name;

    /// <param name="text">An ID, a unique prefix of one, or a name.</param>
    private static Credential ResolveCredential(Snapshot state, Caller caller, string text)
    {
        var mine = state.Credentials.Where(c => IsVisible(caller, c)).ToList();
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
                state
                    .Credentials.Where(c => IsVisible(caller, c))
                    .OrderBy(c => c.User, StringComparer.Ordinal)
                    .ThenBy(c => c.CreatedAt)
                    .Select(UserItemMapper.ToItem),
            item => item.Id.ToString(),
            (state, id) =>
                state.Find(CredentialId.Parse(id)) is { } credential && IsVisible(caller, credential)
                    ? UserItemMapper.ToItem(credential)
                    : null,
            (_, change) =>
                change is ObjectChange.Of<Credential> { Latest: var credential } ? [credential.Id.ToString()] : [],
            ApiJsonContext.Default.ListResponseUserCredentialItem,
            ApiJsonContext.Default.WatchEventUserCredentialItem
        );
}
