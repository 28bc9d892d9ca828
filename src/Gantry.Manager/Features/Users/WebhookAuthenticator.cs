using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Users;

/// <summary>
/// Authenticates webhooks from GitHub, Gitea and others, which sign the request body instead of sending a token. The
/// signing secret is an access key, whose ID is in the URL. Webhooks can only redeploy a stack or wake its poll,
/// because a captured request can be replayed.
/// source: https://docs.github.com/webhooks/using-webhooks/validating-webhook-deliveries
/// </summary>
internal sealed class WebhookAuthenticator(CredentialOperations credentials, TimeProvider time)
{
    public const string KeyParameter = "key";

    /// <summary>The name and the description of the parameter, for the routes that take webhooks.</summary>
    public static readonly (string, string) KeyQuery = (
        KeyParameter,
        "For webhooks: ID of the access key. Set the text of this key as the secret of the webhook. Gantry checks the signature in X-Hub-Signature-256 and ignores the content of the body."
    );

    private static readonly string PollRoute = $"POST {SourceApi.Poll.Path}";
    private static readonly string[] Routes = [$"POST {StackApi.Redeploy.Path}", PollRoute];

    private const string Header = "X-Hub-Signature-256";
    private const string Algorithm = "sha256=";

    /// <summary>Payloads list commits and packages, so they can be big for a large project.</summary>
    private const int MaxBytes = 1 << 20;

    public async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        if (
            !Routes.Contains(http.GetEndpoint()?.DisplayName)
            || http.Request.Query[KeyParameter].ToString() is not { Length: > 0 } key
        )
        {
            await next(http);
            return;
        }

        var signature = http.Request.Headers[Header].ToString();
        if (await AuthenticateAsync(http, key, signature) is not { } caller)
            throw ApiProblemFactory.CreateUnauthorized(
                $"The signature of this webhook does not match access key '{key}'. Set the secret of the webhook to the complete text that 'gantry key create' printed. {Header} must contain the HMAC-SHA-256 of the body."
            );
        http.Features.Set(new AuthenticatedCaller(caller));

        // Senders repeat a delivery whose answer they did not get. It counts once for each stack that gets it.
        http.Request.Headers[FailoverProtocol.IdempotencyKeyHeader] = $"{signature}{http.Request.Path}";
        (http.Request.Body, http.Request.ContentLength) = (Stream.Null, 0);
        await next(http);
    }

    /// <returns>Null if the key or the signature is wrong.</returns>
    private async Task<Caller?> AuthenticateAsync(HttpContext http, string key, string signature)
    {
        // Anybody can send a webhook, so its large body is read only for a key that exists.
        if (
            !RandomId.TryParse(key, out var id)
            || !signature.StartsWith(Algorithm, StringComparison.Ordinal)
            || credentials.FindCurrentCaller(new CredentialId(id)) is null
        )
            return null;
        var body = await PublicRequestBody.ReadAsync(http, MaxBytes, time);
        var isPoll = http.GetEndpoint()?.DisplayName == PollRoute;
        return credentials.Authenticate(new CredentialId(id), signature[Algorithm.Length..], body, isPoll);
    }
}
