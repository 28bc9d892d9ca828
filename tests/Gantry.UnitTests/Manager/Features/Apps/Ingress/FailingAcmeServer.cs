using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Gantry.UnitTests.Manager.Features.Apps.Ingress;

/// <summary>
/// Answers as Let's Encrypt does for a name that it cannot validate: it allows five failures, gives one back every 12 minutes,
/// and refuses orders while none is left.
/// </summary>
/// <param name="errorType">Why each validation fails, such as <c>dns</c> or <c>connection</c>.</param>
internal sealed class FailingAcmeServer(string errorType, TimeProvider time)
{
    public const string Reason = "the name leads nowhere";

    private static readonly TimeSpan Refill = TimeSpan.FromMinutes(12);

    private DateTimeOffset _fullAt = DateTimeOffset.MinValue;
    private string? _started;

    /// <summary>The types of the challenges that have failed.</summary>
    public List<string> Validations { get; } = [];

    public int RefusedOrders { get; private set; }

    /// <summary>Counts failures that Gantry does not know of.</summary>
    public void Spend(int failures) =>
        _fullAt = (_fullAt > time.GetUtcNow() ? _fullAt : time.GetUtcNow()) + (failures * Refill);

    public Task ServeAsync(HttpContext http)
    {
        var root = $"http://{http.Request.Host}";
        http.Response.Headers["Replay-Nonce"] = "nonce";
        http.Response.Headers.Location = $"{root}/created";
        var body = http.Request.Path.Value![1..] switch
        {
            "directory" =>
                $$"""{"newNonce": "{{root}}/nonce", "newAccount": "{{root}}/account", "newOrder": "{{root}}/order"}""",
            "order" => Order(http.Response, root),
            "authorization" => DescribeAuthorization(root),
            var challenge and ("http-01" or "tls-alpn-01") => Validate(challenge),
            _ => "",
        };
        return http.Response.WriteAsync(body, http.RequestAborted);
    }

    private string Order(HttpResponse response, string root)
    {
        var wait = _fullAt - time.GetUtcNow() - (4 * Refill);
        _started = null;
        if (wait <= TimeSpan.Zero)
            return $$"""{"authorizations": ["{{root}}/authorization"]}""";

        RefusedOrders++;
        response.StatusCode = StatusCodes.Status429TooManyRequests;
        response.Headers.RetryAfter = $"{Math.Ceiling(wait.TotalSeconds)}";
        return """{"detail": "too many failed authorizations (5) for this name"}""";
    }

    private string Validate(string challenge)
    {
        _started = challenge;
        Validations.Add(challenge);
        Spend(1);
        return "{}";
    }

    private string DescribeAuthorization(string root)
    {
        var challenges = new JsonArray();
        foreach (var type in (string[])["http-01", "tls-alpn-01"])
        {
            var challenge = new JsonObject
            {
                ["type"] = type,
                ["token"] = "token",
                ["url"] = $"{root}/{type}",
            };
            if (type == _started)
                challenge["error"] = new JsonObject
                {
                    ["type"] = $"urn:ietf:params:acme:error:{errorType}",
                    ["detail"] = Reason,
                };
            challenges.Add((JsonNode)challenge);
        }

        return new JsonObject
        {
            ["status"] = _started is null ? "pending" : "invalid",
            ["challenges"] = challenges,
        }.ToJsonString();
    }
}
