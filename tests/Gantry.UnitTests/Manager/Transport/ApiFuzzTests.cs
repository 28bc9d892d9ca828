using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>
/// S52: every request gets a response, never an internal error or a secret. Secrets are not stored in plain text
/// either.
/// </summary>
public sealed class ApiFuzzTests
{
    private const string Secret = "canary-4711-canary";

    private static readonly int Count = int.Parse(
        Environment.GetEnvironmentVariable("GANTRY_FUZZ") ?? "2000",
        CultureInfo.InvariantCulture
    );

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private static readonly string[] Words =
    [
        "shop",
        "web",
        "shop_web",
        "shop_web.1",
        "nightly",
        "n1",
        "n2",
        "ann",
        "ci",
        "old_data",
        "shop_default",
        "r.example",
        "true",
        "false",
        "0",
        "1",
        "-1",
        "2147483648",
        "1e400",
        "1.1",
        "99.1",
        "2026-01-31T12:00:00Z",
        "9999-12-31T23:59:59Z",
        "0001-01-01",
        "*",
        "\"1.1\"",
        "",
        " ",
        ".",
        "..",
        "%2e%2e",
        "%2f",
        "%00",
        "%ff",
        "%0d%0a",
        "é",
        "\u202e",
        "a'b\"<c>&",
        "{{.Node.ID}}",
        "${HOME}",
        "aaaaaaaaaaaaaaaa",
        "sha256:abc",
        "10.0.0.0/8",
        "::1",
        "9223372036854775807",
        new string('a', 300),
        new string('9', 40),
    ];

    private static readonly string[] Headers =
    [
        "If-Match",
        "If-None-Match",
        "Idempotency-Key",
        "Last-Event-ID",
        "Accept",
        "Content-Type",
        "Authorization",
        "Cookie",
        "Origin",
    ];

    private static readonly AccessLevel[] Rights =
    [
        AccessLevel.Admin,
        AccessLevel.Admin,
        AccessLevel.Operate,
        AccessLevel.Write,
        AccessLevel.Read,
        AccessLevel.Self,
    ];

    [Fact]
    public async Task No_request_makes_the_server_fail()
    {
        for (var seed = 0; seed < Count; seed += 500)
            await RunAsync(new Random(seed), Math.Min(500, Count - seed), seed);
    }

    // Each batch uses a new cluster, because the requests delete the objects under test.
    private static async Task RunAsync(Random random, int count, int seed)
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(Secret));
        (await rig.SendAsync(HttpMethod.Put, "/v1/secrets/shop", $$"""{"value":"{{encoded}}"}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        (
            await rig.SendAsync(
                HttpMethod.Put,
                "/v1/registries/r.example",
                $$"""{"username":"ann","password":"{{Secret}}"}"""
            )
        )
            .EnsureSuccessStatusCode()
            .Dispose();
        var routes = ApiRoute.ListAll(rig);
        for (var i = 0; i < count; i++)
        {
            var route = routes[random.Next(routes.Count)];
            rig.Rights = Rights[random.Next(Rights.Length)];
            using var request = new HttpRequestMessage(route.Method, Path(random, route) + Query(random, route.Rule));
            foreach (var header in Headers.Where(_ => random.Next(12) == 0))
                request.Headers.TryAddWithoutValidation(header, PickEscapedWord(random));
            if (random.Next(8) == 0)
                request.Headers.Add("X-Caller", "nobody");
            var body = Body(random, route.Body ?? "{}");
            if (route.Method != HttpMethod.Get)
                request.Content = new StringContent(body, Encoding.UTF8, "application/json");

            using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(
                TestContext.Current.CancellationToken
            );
            timeoutCts.CancelAfter(WaitTimeout);
            var description =
                $"Seed {seed}, request {i}: {route.Method} {request.RequestUri}\n{request.Headers}\n{body}";
            using var response = await SendAsync(rig.Http, request, description, timeoutCts.Token);

            // 503 is the answer when no worker can be asked, as here.
            if ((int)response.StatusCode is >= 500 and not 503)
                Assert.Fail($"{description}\nanswered {await response.Content.ReadAsStringAsync(timeoutCts.Token)}");
            if (response.Content.Headers.ContentType?.MediaType is "application/json" or "application/problem+json")
                AssertHidden(await response.Content.ReadAsStringAsync(timeoutCts.Token));
            if (i % 50 == 0 || i == count - 1)
                Assert.All((await rig.Backend.LoadAsync(timeoutCts.Token)).Objects, stored =>
                    AssertHidden(Encoding.UTF8.GetString(stored.Bytes))
                );
        }

        void AssertHidden(string text) =>
            Assert.False(
                text.Contains(Secret, StringComparison.Ordinal) || text.Contains(encoded, StringComparison.Ordinal),
                $"Seed {seed}: {text}"
            );
    }

    private static async Task<HttpResponseMessage> SendAsync(
        HttpClient http,
        HttpRequestMessage request,
        string description,
        CancellationToken ct
    )
    {
        try
        {
            return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
        }
        catch (OperationCanceledException ex)
        {
            throw new TimeoutException($"{description}\ngot no answer", ex);
        }
    }

    private static string Path(Random random, ApiRoute route) =>
        string.Join(
            '/',
            (random.Next(3) > 0 ? route.Path : route.Pattern)
                .Split('/')
                .Select(
                    (part, index) =>
                        part.StartsWith('{') || (index > 1 && random.Next(40) == 0) ? PickEscapedWord(random) : part
                )
        );

    private static string Query(Random random, RouteMetadata metadata)
    {
        var names = metadata
            .Query.Select(q => q.Name)
            .Where(_ => random.Next(3) == 0)
            .Concat(random.Next(20) == 0 ? ["nope"] : Array.Empty<string>())
            .ToList();
        return names.Count == 0 ? "" : $"?{string.Join('&', names.Select(n => $"{n}={PickEscapedWord(random)}"))}";
    }

    // Some words are escaped already, and stay so.
    private static string PickEscapedWord(Random random) =>
        Words[random.Next(Words.Length)] is var word && word.StartsWith('%') ? word : Uri.EscapeDataString(word);

    private static string Body(Random random, string valid)
    {
        if (random.Next(20) == 0)
            return valid[..random.Next(valid.Length + 1)] + Words[random.Next(Words.Length)];
        var body = JsonNode.Parse(valid);
        for (var i = random.Next(4); i > 0; i--)
            body = Mutate(random, body);
        return body?.ToJsonString() ?? "null";
    }

    private static JsonNode? Mutate(Random random, JsonNode? node)
    {
        switch (node)
        {
            case JsonObject { Count: > 0 } members when random.Next(6) > 0:
                var name = members.ElementAt(random.Next(members.Count)).Key;
                var member = members[name];
                members.Remove(name);
                if (random.Next(8) > 0)
                    members[random.Next(30) == 0 ? Words[random.Next(Words.Length)] : name] = Mutate(random, member);
                return members;
            case JsonArray { Count: > 0 } items when random.Next(4) > 0:
                var index = random.Next(items.Count);
                var item = items[index];
                items.RemoveAt(index);
                items.Insert(index, Mutate(random, item));
                return items;
            default:
                return Any(random, depth: 0);
        }
    }

    private static JsonNode? Any(Random random, int depth) =>
        random.Next(depth < 3 ? 9 : 6) switch
        {
            0 => null,
            1 => random.Next(2) == 0,
            2 => random.Next(-2, 100),
            3 => long.MaxValue,
            4 => 1e300,
            5 => Words[random.Next(Words.Length)],
            6 => new JsonArray(Any(random, depth + 1), Any(random, depth + 1)),
            _ => new JsonObject { [Words[random.Next(Words.Length)]] = Any(random, depth + 1) },
        };
}
