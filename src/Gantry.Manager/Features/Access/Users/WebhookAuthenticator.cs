using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>
/// Authenticates webhooks from GitHub, Gitea and others, which sign the request body instead of sending a token. The
/// signing secret is an access key, whose ID is in the URL. Webhooks can only redeploy a stack or wake its poll,
/// because a captured request can be replayed.
/// source: https://docs.github.com/webhooks/using-webhooks/validating-webhook-deliveries
/// </summary>
/// <param name="stopping">Signals that the server is shutting down.</param>
internal sealed class WebhookAuthenticator(
    CredentialOperations credentials,
    TimeProvider time,
    CancellationToken stopping
)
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

    /// <summary>Payloads list commits and their files. GitHub sends up to 25 MB.</summary>
    private const int MaxBytes = 25 << 20;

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

        // GitHub waits 10 s and does not deliver again. A slow registry must not cancel the redeploy.
        var aborted = http.RequestAborted;
        http.RequestAborted = stopping;
        try
        {
            await next(http);
        }
        finally
        {
            http.RequestAborted = aborted;
        }
    }

    /// <returns>Null if the key or the signature is wrong.</returns>
    private async Task<Caller?> AuthenticateAsync(HttpContext http, string key, string signature)
    {
        if (!RandomId.TryParse(key, out var id) || !signature.StartsWith(Algorithm, StringComparison.Ordinal))
            return null;
        return await credentials.AuthenticateAsync(
            new CredentialId(id),
            signature[Algorithm.Length..],
            hash => PublicRequestBody.HashAsync(http, hash, MaxBytes, time),
            isPoll: http.GetEndpoint()?.DisplayName == PollRoute
        );
    }
}
