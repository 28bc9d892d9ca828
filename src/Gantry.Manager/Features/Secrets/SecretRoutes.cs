using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Secrets;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Secrets;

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
        MapKind(routes, SecretKind.Secret, "/v1/secrets");
        MapKind(routes, SecretKind.Config, "/v1/configs");
        MapHistory(routes, SecretKind.Secret, "/v1/secrets");
        MapHistory(routes, SecretKind.Config, "/v1/configs");
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/unlock",
            new RouteMetadata(
                AccessLevel.Admin,
                "Unlocks the secrets with their passphrase, after the server was started without it. If-Match takes the ETag of /v1/cluster."
            )
            {
                Request = typeof(UnlockSecretsRequest),
                Response = typeof(SecretsLockStatus),
                IsExclusive = true,
            },
            async request =>
                ApiResponse.FromJson(
                    ChangeResponseMapper.GetResultOrThrow(
                        await unlockSecrets.RunAsync(
                            request.Read(ApiJsonContext.Default.UnlockSecretsRequest),
                            request.ClusterCondition,
                            request.Actor,
                            request.IsDryRun
                        )
                    ),
                    ApiJsonContext.Default.SecretsLockStatus
                )
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/data-key/rotate",
            new RouteMetadata(
                AccessLevel.Admin,
                "Encrypts all secrets, configs, registry logins, certificate keys and access keys with a new data key. If-Match takes the ETag of /v1/cluster."
            )
            {
                Response = typeof(ReencryptionResult),
                IsExclusive = true,
            },
            async request =>
                ApiResponse.FromJson(
                    ChangeResponseMapper.GetResultOrThrow(
                        await rotateDataKey.RunAsync(
                            request.ClusterCondition,
                            request.Actor,
                            request.IsDryRun,
                            request.Aborted
                        )
                    ),
                    ApiJsonContext.Default.ReencryptionResult
                )
        );
    }

    private void MapKind(ApiRouteTable routes, SecretKind kind, string path)
    {
        var word = SecretKindNames.Format(kind);
        routes.MapList(path, $"All {word}s, without their values.", _ => SecretLists.Create(kind));
        routes.MapItem(
            $"{path}/{{name}}",
            kind == SecretKind.Config ? "A config with its content." : "A secret, without its value.",
            (http, state) => Read(state, kind, http.GetRouteText("name")),
            ApiJsonContext.Default.SecretItem
        );
        routes.MapMutation(
            HttpMethods.Put,
            $"{path}/{{name}}",
            new RouteMetadata(
                AccessLevel.Write,
                $"Creates a {word}, or stores a new version of an existing one. Services that use it are updated."
            )
            {
                Request = typeof(PutSecretRequest),
                Response = typeof(SecretItem),
                Headers = ApiRouteTable.CreationHeaders,
            },
            request =>
                ChangeAsync(() =>
                    setSecret.RunAsync(
                        kind,
                        request.Http.GetRouteText("name"),
                        request.Read(ApiJsonContext.Default.PutSecretRequest),
                        GetPrecondition(request),
                        request.Caller,
                        request.IsDryRun,
                        request.Aborted
                    )
                )
        );
        routes.MapMutation(
            HttpMethods.Delete,
            $"{path}/{{name}}",
            new RouteMetadata(AccessLevel.Write, $"Removes a {word}. Fails if a service uses it.")
            {
                Response = typeof(SecretItem),
                Headers = ApiRouteTable.CreationHeaders,
            },
            request =>
                ChangeAsync(() =>
                    removeSecret.RunAsync(
                        kind,
                        request.Http.GetRouteText("name"),
                        GetPrecondition(request),
                        request.Actor,
                        request.IsDryRun,
                        request.Aborted
                    )
                )
        );
    }

    private void MapHistory(ApiRouteTable routes, SecretKind kind, string path)
    {
        var word = SecretKindNames.Format(kind);
        routes.MapList(
            $"{path}/{{name}}/versions",
            $"The stored versions of a {word}, newest first.",
            http => SecretLists.CreateVersionList(kind, ResolveName(http)),
            [404]
        );
        routes.MapList(
            $"{path}/{{name}}/uses",
            $"The services and tasks that use a {word}.",
            http => SecretLists.CreateConsumerList(kind, ResolveName(http)),
            [404]
        );
        routes.MapMutation(
            HttpMethods.Post,
            $"{path}/{{name}}/rollback",
            new RouteMetadata(
                AccessLevel.Write,
                $"Stores the value of an older version of a {word} as a new version, and updates the services that use it."
            )
            {
                Request = typeof(SecretRollbackRequest),
                Response = typeof(SecretItem),
            },
            request =>
                ChangeAsync(() =>
                    rollbackSecret.RunAsync(
                        kind,
                        request.Http.GetRouteText("name"),
                        request.Read(ApiJsonContext.Default.SecretRollbackRequest).Version,
                        GetPrecondition(request),
                        request.Caller,
                        request.IsDryRun,
                        request.Aborted
                    )
                )
        );
        routes.MapMutation(
            HttpMethods.Post,
            $"{path}/{{name}}/prune",
            new RouteMetadata(
                AccessLevel.Write,
                $"Removes all old versions of a {word}, except those that a task still uses."
            )
            {
                Request = typeof(SecretPruneRequest),
                Response = typeof(SecretPruneResult),
            },
            async request =>
                ApiResponse.FromJson(
                    ChangeResponseMapper.GetResultOrThrow(
                        await pruneSecret.RunAsync(
                            kind,
                            request.Http.GetRouteText("name"),
                            request.Read(ApiJsonContext.Default.SecretPruneRequest).All,
                            GetPrecondition(request),
                            request.Actor,
                            request.IsDryRun,
                            request.Aborted
                        )
                    ),
                    ApiJsonContext.Default.SecretPruneResult
                )
        );

        string ResolveName(HttpContext http) => GetLatestVersion(store.Current, kind, http.GetRouteText("name")).Name;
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

    private async Task<ApiResponse> ChangeAsync(Func<ValueTask<ObjectChangeOutcome<StoredSecretVersion>>> change)
    {
        var before = store.Current;
        var version = ChangeResponseMapper.GetResultOrThrow(await change());
        var state = store.Current;
        var item = SecretLists.ToItem(state, version) with
        {
            Restarts = [.. SecretItemMapper.FindRestarts(before, state, version)],
        };
        return ApiResponse.FromJson(item, ApiJsonContext.Default.SecretItem);
    }

    private static SecretEtagPrecondition GetPrecondition(MutatingApiRequest request) =>
        new(request.IfMatch, request.MustBeNew);
}
