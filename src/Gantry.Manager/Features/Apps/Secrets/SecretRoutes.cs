using Gantry.Client.Routes;
using Gantry.Compose.Mapping;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Secrets;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>The API routes for secrets.</summary>
internal sealed class SecretRoutes(
    StateStore store,
    UnlockSecretsOperation unlockSecrets,
    RotateDataKeyOperation rotateDataKey,
    StoreSecretOperation setSecret,
    RemoveSecretOperation removeSecret,
    RollBackSecretOperation rollbackSecret,
    PruneSecretVersionsOperation pruneSecret,
    DataKeyCipher cipher
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        MapKind(routes, SecretKind.Secret);
        MapKind(routes, SecretKind.Config);
        MapHistory(routes, SecretKind.Secret);
        MapHistory(routes, SecretKind.Config);
        routes.MapMutation(
            SecretApi.Unlock,
            new RouteMetadata(
                AccessLevel.Admin,
                "Unlocks the secrets with their passphrase, after the server was started without it. If-Match takes the ETag of /v1/cluster."
            )
            {
                IsExclusive = true,
            },
            async request => await unlockSecrets.RunAsync(request.ReadBody(), request.ClusterCondition, request.Context)
        );
        routes.MapMutation(
            SecretApi.RotateDataKey,
            new RouteMetadata(
                AccessLevel.Admin,
                "Encrypts all secrets, configs, registry logins, certificate keys and access keys with a new data key. If-Match takes the ETag of /v1/cluster."
            )
            {
                IsExclusive = true,
            },
            async request => await rotateDataKey.RunAsync(request.ClusterCondition, request.Context, request.Aborted)
        );
    }

    private void MapKind(ApiRouteTable routes, SecretKind kind)
    {
        var word = SecretKindNames.Format(kind);
        routes.MapList(SecretApi.List(kind), $"All {word}s, without their values.", _ => SecretLists.Create(kind));
        routes.MapItem(
            SecretApi.Get(kind),
            kind == SecretKind.Config ? "A config with its content." : "A secret, without its value.",
            (http, state) => Read(state, kind, http.GetRouteText("name"))
        );
        routes.MapMutation(
            SecretApi.Put(kind),
            new RouteMetadata(
                AccessLevel.Write,
                $"Creates a {word}, or stores a new version of an existing one. Services that use it are updated."
            )
            {
                Headers = ApiRouteTable.CreationHeaders,
                ForStacks = StackScopedRoleAccess.Any,
            },
            request =>
                ChangeValueAsync(request, kind, name =>
                    setSecret.RunAsync(
                        kind,
                        name,
                        ReadUsableValue(kind, request),
                        GetPrecondition(request),
                        request.Context,
                        request.Aborted
                    )
                )
        );
        routes.MapMutation(
            SecretApi.Remove(kind),
            new RouteMetadata(AccessLevel.Write, $"Removes a {word}. Fails if a service uses it.")
            {
                Headers = ApiRouteTable.CreationHeaders,
                ForStacks = StackScopedRoleAccess.Any,
            },
            async request =>
            {
                var removed = await removeSecret.RunAsync(
                    kind,
                    request.Http.GetRouteText("name"),
                    GetPrecondition(request),
                    request.Context,
                    request.Aborted
                );
                request.Announce(SecretReviews.ForRemoval(store.Current, removed));
                return SecretLists.ToItem(store.Current, removed);
            }
        );
    }

    private void MapHistory(ApiRouteTable routes, SecretKind kind)
    {
        var word = SecretKindNames.Format(kind);
        routes.MapList(
            SecretApi.ListVersions(kind),
            $"The stored versions of a {word}, newest first.",
            http => SecretLists.CreateVersionList(kind, ResolveName(http)),
            [404]
        );
        routes.MapList(
            SecretApi.ListConsumers(kind),
            $"The services and tasks that use a {word}.",
            http => SecretLists.CreateConsumerList(kind, ResolveName(http)),
            [404]
        );
        routes.MapMutation(
            SecretApi.RollBack(kind),
            new RouteMetadata(
                AccessLevel.Write,
                $"Stores the value of an older version of a {word} as a new version, and updates the services that use it."
            )
            {
                ForStacks = StackScopedRoleAccess.Any,
            },
            request =>
                ChangeValueAsync(request, kind, name =>
                    rollbackSecret.RunAsync(
                        kind,
                        name,
                        request.ReadBody().Version,
                        GetPrecondition(request),
                        request.Context,
                        request.Aborted
                    )
                )
        );
        routes.MapMutation(
            SecretApi.Prune(kind),
            new RouteMetadata(
                AccessLevel.Write,
                $"Removes all old versions of a {word}, except those that a task still uses."
            ),
            async request =>
            {
                var result = await pruneSecret.RunAsync(
                    kind,
                    request.Http.GetRouteText("name"),
                    request.ReadBody().All,
                    GetPrecondition(request),
                    request.Context,
                    request.Aborted
                );
                request.Announce(SecretReviews.ForPrune(kind, result));
                return result;
            }
        );

        string ResolveName(HttpContext http) => GetLatestVersion(store.Current, kind, http.GetRouteText("name")).Name;
    }

    private async Task<SecretItem> ChangeValueAsync(
        MutatingApiRequest request,
        SecretKind kind,
        Func<string, ValueTask<SecretItem>> change
    )
    {
        var name = request.Http.GetRouteText("name");
        var before = store.Current.FindSecret(kind, name);
        var item = await change(name);
        request.Announce(SecretReviews.ForValue(kind, before, item));
        foreach (var restart in item.Restarts.Where(restart => restart.DeploymentId is not null))
            request.ReportProgressAt(DeploymentApi.GetProgress.Bind($"{restart.DeploymentId}"));
        return item;
    }

    private static StoredSecretVersion GetLatestVersion(Snapshot state, SecretKind kind, string name) =>
        state.FindSecret(kind, name)
        ?? throw ApiProblemFactory.CreateNotFound(SecretNotFoundMessages.Format(kind, name));

    private (SecretItem, string?) Read(Snapshot state, SecretKind kind, string name)
    {
        var newest = GetLatestVersion(state, kind, name);
        var item = SecretLists.ToItem(state, newest);
        return (
            kind == SecretKind.Config ? item with { Value = Convert.ToBase64String(cipher.Open(newest.Sealed)) } : item,
            $"\"{SecretEtagPrecondition.GetETag(newest)}\""
        );
    }

    private static SecretEtagPrecondition GetPrecondition(MutatingApiRequest request) =>
        new(request.IfMatch, request.MustBeNew);

    // Not in the operation, because an import takes over what already runs.
    private PutSecretRequest ReadUsableValue(SecretKind kind, MutatingApiRequest<PutSecretRequest> request)
    {
        var body = request.ReadBody();
        MutatingApiRequest.RejectMaskedValue(body.Value);
        var name = request.Http.GetRouteText("name");
        if (!ResourceNameValidator.IsEngineName(name) && store.Current.FindSecret(kind, name) is null)
            throw ApiProblemFactory.CreateRefused(
                $"No compose file could use the name '{name}': use letters, digits, '_', '.' and '-', starting with a letter or digit."
            );
        return kind == SecretKind.Secret && SecretValueChecks.Validate(name, body.Value) is { } problem
            ? throw ApiProblemFactory.CreateRefused(problem)
            : body;
    }
}
