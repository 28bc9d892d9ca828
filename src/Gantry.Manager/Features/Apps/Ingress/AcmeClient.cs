using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Talks to an ACME server (RFC 8555) with the key of one account, which signs each request.</summary>
/// <param name="directory">Address of the server's directory.</param>
internal sealed class AcmeClient(HttpClient http, Uri directory, ECDsa key, TimeProvider time)
{
    /// <summary>The server asks for a file on port 80.</summary>
    public const string HttpChallenge = "http-01";

    /// <summary>The server looks at a certificate on port 443.</summary>
    public const string TlsAlpnChallenge = "tls-alpn-01";

    private const string ErrorPrefix = "urn:ietf:params:acme:error:";
    private const int MaxAttempts = 4;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long a server may take to check a host or to issue a certificate.</summary>
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMinutes(2);

    private JsonNode? _addresses;
    private string? _account;
    private string? _nonce;

    /// <summary>Returns the response to a challenge token, which proves that the account controls the host.</summary>
    public string GetKeyAuthorization(string token) =>
        $"{token}.{Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(GetPublicJwk().ToJsonString())))}";

    /// <summary>Finds the account of the key, or registers it.</summary>
    /// <param name="registration">Is held during that request.</param>
    /// <exception cref="AcmeException">The server refused.</exception>
    /// <exception cref="HttpRequestException">The server cannot be reached.</exception>
    public async Task OpenAccountAsync(string? email, SemaphoreSlim registration, CancellationToken ct)
    {
        var address = await GetEndpointAsync("newAccount", ct);
        JsonArray contact = email is null ? [] : [(JsonNode)$"mailto:{email}"];
        await registration.WaitAsync(ct);
        try
        {
            var request = new JsonObject { ["termsOfServiceAgreed"] = true, ["contact"] = contact };
            _account = (await PostAsync(address, request, ct)).Location;
        }
        finally
        {
            registration.Release();
        }
    }

    /// <summary>Obtains a certificate for one host. The account must be open.</summary>
    /// <param name="replaces">The ID of the certificate that it renews (RFC 9773), which exempts it from rate limits.</param>
    /// <param name="challengeType"><see cref="HttpChallenge"/> or <see cref="TlsAlpnChallenge"/>.</param>
    /// <param name="publishChallenge">Makes the answer to a token available at the host.</param>
    /// <param name="request">The signing request, DER.</param>
    /// <returns>The certificate and its intermediates, PEM.</returns>
    /// <exception cref="AcmeException">The server refused.</exception>
    /// <exception cref="HttpRequestException">The server cannot be reached.</exception>
    public async Task<string> ObtainAsync(
        string host,
        string? replaces,
        string challengeType,
        Func<string, Task> publishChallenge,
        byte[] request,
        CancellationToken ct
    )
    {
        var (order, address) = await CreateOrderAsync(host, replaces, ct);
        foreach (var authorization in GetStrings(order["authorizations"]))
            await AuthorizeAsync(authorization, challengeType, publishChallenge, ct);
        await PostAsync(
            GetRequiredString(order, "finalize"),
            new JsonObject { ["csr"] = Base64Url.EncodeToString(request) },
            ct
        );
        var issued = await WaitForStatusAsync(
            address ?? throw new AcmeException("The ACME server returned no URL for the order."),
            "valid",
            ct
        );
        return await DownloadAsync(GetRequiredString(issued, "certificate"), ct);
    }

    private async Task<(JsonNode Body, string? Location)> CreateOrderAsync(
        string host,
        string? replaces,
        CancellationToken ct
    )
    {
        var address = await GetEndpointAsync("newOrder", ct);
        var order = new JsonObject
        {
            ["identifiers"] = new JsonArray(new JsonObject { ["type"] = "dns", ["value"] = host }),
        };
        if (replaces is null)
            return await PostAsync(address, order, ct);
        try
        {
            order["replaces"] = replaces;
            return await PostAsync(address, order, ct);
        }
        catch (AcmeException ex) when (ex.RetryAfter is null)
        {
            // The server may have forgotten the certificate, or an interrupted order has replaced it already.
            order.Remove("replaces");
            return await PostAsync(address, order, ct);
        }
    }

    private async Task AuthorizeAsync(
        string address,
        string challengeType,
        Func<string, Task> publishChallenge,
        CancellationToken ct
    )
    {
        var (authorization, _) = await PostAsync(address, null, ct);
        if (GetRequiredString(authorization, "status") == "valid")
            return;
        var challenge = authorization["challenges"]
            ?.AsArray()
            .FirstOrDefault(c => c?["type"]?.ToString() == challengeType)
            ?? throw new AcmeException($"The ACME server does not offer the challenge {challengeType} for this host.")
            {
                IsUnproven = true,
            };
        await publishChallenge(GetRequiredString(challenge, "token"));
        await PostAsync(GetRequiredString(challenge, "url"), [], ct);
        await WaitForStatusAsync(address, "valid", ct, isProof: true);
    }

    /// <summary>Waits until an order or authorization reaches the given status.</summary>
    private async Task<JsonNode> WaitForStatusAsync(
        string address,
        string expected,
        CancellationToken ct,
        bool isProof = false
    )
    {
        var since = time.GetTimestamp();
        while (true)
        {
            var (found, _) = await PostAsync(address, null, ct);
            var status = GetRequiredString(found, "status");
            if (status == expected)
                return found;
            if (
                status is "invalid" or "deactivated" or "expired" or "revoked"
                || time.GetElapsedTime(since) > PollTimeout
            )
            {
                var error = FindError(found);
                throw new AcmeException(
                    error?["detail"]?.ToString()
                        ?? $"The ACME server did not complete the request: the status is {status}."
                )
                {
                    IsUnproven = isProof,
                    IsCausedByDns = error?["type"]?.ToString() is $"{ErrorPrefix}dns" or $"{ErrorPrefix}caa",
                };
            }

            await Task.Delay(PollInterval, time, ct);
        }
    }

    private async Task<string> DownloadAsync(string address, CancellationToken ct)
    {
        using var response = await SendAsync(address, null, ct);
        return await response.Content.ReadAsStringAsync(ct);
    }

    private async Task<(JsonNode Body, string? Location)> PostAsync(
        string address,
        JsonObject? payload,
        CancellationToken ct
    )
    {
        using var response = await SendAsync(address, payload, ct);
        var text = await response.Content.ReadAsStringAsync(ct);
        return (ParseJson(text) ?? new JsonObject(), response.Headers.Location?.ToString());
    }

    /// <param name="payload">The request payload, or null for a read (POST-as-GET).</param>
    private async Task<HttpResponseMessage> SendAsync(string address, JsonObject? payload, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            var nonce = _nonce ?? await FetchNonceAsync(ct);
            _nonce = null;
            using var request = new HttpRequestMessage(HttpMethod.Post, address)
            {
                Content = new StringContent(Sign(address, payload, nonce)),
            };
            request.Content.Headers.ContentType = new("application/jose+json");
            var response = await http.SendAsync(request, ct);
            _nonce = ReadNonce(response);
            if (response.IsSuccessStatusCode)
                return response;
            using (response)
            {
                var problem = ParseJson(await response.Content.ReadAsStringAsync(ct)) ?? new JsonObject();

                // Servers may invalidate a nonce at any time and expect the client to retry.
                var isForgotten = problem["type"]?.ToString().EndsWith(":badNonce", StringComparison.Ordinal) is true;
                if (!isForgotten || attempt == MaxAttempts)
                    throw ToException(response, problem);
            }
        }
    }

    private AcmeException ToException(HttpResponseMessage response, JsonNode problem)
    {
        var wait = response.Headers.RetryAfter is { } after ? after.Delta ?? after.Date - time.GetUtcNow() : null;
        return new AcmeException(
            problem["detail"]?.ToString() ?? $"The ACME server responded with status {(int)response.StatusCode}."
        )
        {
            RetryAfter = wait ?? (response.StatusCode == HttpStatusCode.TooManyRequests ? TimeSpan.FromHours(1) : null),
        };
    }

    private async Task<string> FetchNonceAsync(CancellationToken ct)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, await GetEndpointAsync("newNonce", ct));
        using var response = await http.SendAsync(request, ct);
        return ReadNonce(response) ?? throw new AcmeException("The ACME server returned no nonce.");
    }

    private async Task<string> GetEndpointAsync(string name, CancellationToken ct)
    {
        _addresses ??= ParseJson(await http.GetStringAsync(directory, ct))
            ?? throw new AcmeException($"{directory} is not the directory URL of an ACME server.");
        return GetRequiredString(_addresses, name);
    }

    private string Sign(string address, JsonObject? payload, string nonce)
    {
        var header = new JsonObject
        {
            ["alg"] = "ES256",
            ["nonce"] = nonce,
            ["url"] = address,
        };
        if (_account is null)
            header["jwk"] = GetPublicJwk();
        else
            header["kid"] = _account;
        var (head, body) = (Encode(header.ToJsonString()), payload is null ? "" : Encode(payload.ToJsonString()));
        var signature = key.SignData(Encoding.ASCII.GetBytes($"{head}.{body}"), HashAlgorithmName.SHA256);
        return new JsonObject
        {
            ["protected"] = head,
            ["payload"] = body,
            ["signature"] = Base64Url.EncodeToString(signature),
        }.ToJsonString();
    }

    // The members are in the order that RFC 7638 requires for the key's thumbprint.
    private JsonObject GetPublicJwk()
    {
        var point = key.ExportParameters(false).Q;
        return new JsonObject
        {
            ["crv"] = "P-256",
            ["kty"] = "EC",
            ["x"] = Base64Url.EncodeToString(point.X),
            ["y"] = Base64Url.EncodeToString(point.Y),
        };
    }

    private static string Encode(string text) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(text));

    private static string? ReadNonce(HttpResponseMessage response) =>
        response.Headers.TryGetValues("Replay-Nonce", out var values) ? values.FirstOrDefault() : null;

    private static JsonNode? ParseJson(string text)
    {
        try
        {
            return text.Length == 0 ? null : JsonNode.Parse(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string GetRequiredString(JsonNode node, string name) =>
        node[name]?.ToString() ?? throw new AcmeException($"The ACME server's response has no {name}.");

    private static IEnumerable<string> GetStrings(JsonNode? node) =>
        (node as JsonArray ?? []).Select(t => t?.ToString()).OfType<string>();

    private static JsonNode? FindError(JsonNode node) =>
        node["error"]
        ?? (node["challenges"] as JsonArray ?? []).Select(c => c?["error"]).FirstOrDefault(error => error is not null);
}
