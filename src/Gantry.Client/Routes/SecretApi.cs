using Gantry.Model.Api;
using Gantry.Model.Secrets;

namespace Gantry.Client.Routes;

/// <summary>The routes for secrets and configs.</summary>
public static class SecretApi
{
    public static ApiRoute<UnlockSecretsRequest, SecretsLockStatus> Unlock => new(HttpMethod.Post, "/v1/unlock");
    public static ApiRoute<ReencryptionResult> RotateDataKey => new(HttpMethod.Post, "/v1/data-key/rotate");

    public static ApiRoute<ListResponse<SecretItem>> List(SecretKind kind) => new(HttpMethod.Get, GetPath(kind));

    public static ApiRoute<SecretItem> Get(SecretKind kind) => new(HttpMethod.Get, $"{GetPath(kind)}/{{name}}");

    public static ApiRoute<PutSecretRequest, SecretItem> Put(SecretKind kind) =>
        new(HttpMethod.Put, $"{GetPath(kind)}/{{name}}");

    public static ApiRoute<SecretItem> Remove(SecretKind kind) => new(HttpMethod.Delete, $"{GetPath(kind)}/{{name}}");

    public static ApiRoute<ListResponse<SecretVersionItem>> ListVersions(SecretKind kind) =>
        new(HttpMethod.Get, $"{GetPath(kind)}/{{name}}/versions");

    public static ApiRoute<ListResponse<SecretConsumerItem>> ListConsumers(SecretKind kind) =>
        new(HttpMethod.Get, $"{GetPath(kind)}/{{name}}/uses");

    public static ApiRoute<SecretRollbackRequest, SecretItem> RollBack(SecretKind kind) =>
        new(HttpMethod.Post, $"{GetPath(kind)}/{{name}}/rollback");

    public static ApiRoute<SecretPruneRequest, SecretPruneResult> Prune(SecretKind kind) =>
        new(HttpMethod.Post, $"{GetPath(kind)}/{{name}}/prune");

    private static string GetPath(SecretKind kind) => kind == SecretKind.Config ? "/v1/configs" : "/v1/secrets";
}
