using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>Tests that the ingress forwards requests and responses unchanged. Caddy is the reference.</summary>
public sealed class IngressTransparencyTests(ProxyPair proxies) : IClassFixture<ProxyPair>
{
    private const int Exchanges = 3_000;
    private const int MaxCaddyAttempts = 5;

    private static readonly Exchange Put = new(IsHttp2: false, ProxyPair.PlainHost, "PUT", "/")
    {
        Response = new([], []),
    };

    private static readonly (Exchange Exchange, string Text)[] RawRequests =
    [
        (Put, "Trailer: X-Checksum\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\nX-Checksum: 1\r\n\r\n"),
        (Put, "X-Twice: 1\r\nX-Twice: 2\r\n\r\n"),
        (Put with { Pattern = ExchangePattern.EarlyHints }, "\r\n"),
        (Put with { Target = $"http://{ProxyPair.PlainHost}/a%2Fb?c" }, "\r\n"),
        (Put with { Target = "/a%00b" }, "\r\n"),
    ];

    [Fact]
    public async Task Generated_exchanges_differ_from_those_through_Caddy_only_in_the_known_ways()
    {
        var generator = new ExchangeGenerator(new Random(38));
        var differences = new List<Difference>();
        foreach (var exchange in Enumerable.Range(0, Exchanges).Select(_ => generator.Next()))
            differences.AddRange(await CompareAsync(exchange, proxy => proxies.SendAsync(proxy, exchange)));
        foreach (var (exchange, text) in RawRequests)
            differences.AddRange(await CompareAsync(exchange, proxy => proxies.SendRawAsync(proxy, exchange, text)));

        var unknown = differences.Where(difference => !IsKnown(difference)).ToList();
        var examples = unknown.GroupBy(difference => difference.Aspect).SelectMany(group => group.Take(4)).Take(60);
        Assert.True(unknown.Count == 0, $"{unknown.Count} differences, for example:\n{string.Join('\n', examples)}");
        Assert.Empty(KnownDifferences.All.Where(known => !differences.Any(known.Value)).Select(known => known.Key));
    }

    [Fact]
    public async Task A_small_upload_of_known_length_reaches_the_service_as_it_arrives()
    {
        var seen = await proxies.SendAsync(
            proxies.Gantry,
            Put with
            {
                Pattern = ExchangePattern.PacedRequest,
                Request = new([], [1, 2]),
            }
        );

        Assert.Equal("200", seen["status"]);
    }

    [Fact]
    public async Task The_client_gets_the_response_when_a_service_rejects_an_upload_without_reading_it()
    {
        var upload = Put with
        {
            Pattern = ExchangePattern.EarlyResponse,
            Request = new([], new byte[20 << 20]),
            Status = 413,
        };

        Assert.Equal("413", (await proxies.SendAsync(proxies.Gantry, upload))["status"]);
    }

    [Fact]
    public async Task The_access_log_says_why_a_request_got_502()
    {
        Assert.Equal(
            "502",
            (await proxies.SendAsync(proxies.Gantry, Put with { Host = ProxyPair.DeadHost }))["status"]
        );

        await Eventually.HoldsAsync(
            async ct =>
                File.Exists(proxies.AccessLogPath)
                && (await File.ReadAllTextAsync(proxies.AccessLogPath, ct)).Contains(
                    "Connection refused",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            () => Task.FromResult("the log has the reason"),
            TestContext.Current.CancellationToken
        );
    }

    private async Task<IEnumerable<Difference>> CompareAsync(
        Exchange exchange,
        Func<(int, int), Task<IReadOnlyDictionary<string, string>>> send
    )
    {
        var gantry = await send(proxies.Gantry);

        // On a busy machine, Caddy cuts off about one response in a few thousand. Only the reference is retried.
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var differences = FindDifferences(exchange, await send(proxies.Caddy), gantry).ToList();
                if (differences.All(IsKnown) || attempt == MaxCaddyAttempts)
                    return differences;
            }
            catch (IOException ex) when (attempt < MaxCaddyAttempts)
            {
                TestContext.Current.TestOutputHelper?.WriteLine(ex.Message);
            }
        }
    }

    private static bool IsKnown(Difference difference) =>
        KnownDifferences.All.Values.Any(explains => explains(difference));

    private static IEnumerable<Difference> FindDifferences(
        Exchange exchange,
        IReadOnlyDictionary<string, string> caddy,
        IReadOnlyDictionary<string, string> gantry
    )
    {
        return caddy
            .Keys.Union(gantry.Keys)
            .Select(aspect => new Difference(
                exchange,
                aspect,
                caddy.GetValueOrDefault(aspect),
                gantry.GetValueOrDefault(aspect)
            ))
            .Where(difference => difference.Caddy != difference.Gantry);
    }
}
