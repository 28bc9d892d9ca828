using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Gantry.Client.Routes;
using Gantry.Model.Users;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// What fifty open pages of the web UI cost the server: each keeps a connection, and on it the lists that every page
/// follows.
/// </summary>
internal static class OpenPages
{
    private const int Pages = 50;
    private const int Services = 50;
    private const string Stack = "bench-pages";
    private const int Scalings = 20;

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(30);
    private static readonly string[] Lists =
    [
        "stacks",
        "services",
        "tasks",
        "deployments",
        "nodes",
        "events?limit=200",
    ];

    public static Benchmark Benchmark { get; } =
        new("open-pages", "memory of the server for 50 open pages, 50 services", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var server = await BenchServer.StartAsync(run, ct);
        await server.DeployAsync(Stack, Compose(), ct);
        await server.WaitUntilAsync(
            async timeout => (await server.CallAsync(ServiceApi.List, timeout)).Items.Sum(s => s.InService) == Services,
            ct
        );
        var token = await CreateTokenAsync(server, ct);
        using (await OpenAsync(server, token, ct))
            await Task.Delay(Settle, run.Time, ct);
        var before = server.ResidentMegabytes;
        List<Page> pages = [];
        try
        {
            for (var i = 0; i < Pages; i++)
                pages.Add(await OpenAsync(server, token, ct));

            // Changes must not leak memory per page either.
            for (var i = 0; i < Scalings; i++)
                await server.DeployAsync(
                    Stack,
                    $"{Compose()}  more: {{image: \"{Sleeper.Image}\", environment: {{N: \"{i}\"}}, deploy: {{replicas: 0}}}}\n",
                    ct
                );
            await Task.Delay(Settle, run.Time, ct);
            return
            [
                new Figure("VmRSS of the idle server with its web UI, a worker and 50 services", before, "MB"),
                new Figure(
                    "VmRSS of the server, more than without pages",
                    server.ResidentMegabytes - before,
                    "MB",
                    Target.AtMost(50)
                ),
            ];
        }
        finally
        {
            pages.ForEach(p => p.Dispose());
            await server.RemoveAsync(Stack, ct);
        }
    }

    private static string Compose()
    {
        var text = new StringBuilder("services:\n");
        for (var i = 0; i < Services; i++)
            text.Append(
                CultureInfo.InvariantCulture,
                $"  service-{i}: {{image: \"{Sleeper.Image}\", command: [sleep, \"3600\"], stop_signal: SIGKILL}}\n"
            );
        return text.ToString();
    }

    private static async Task<string> CreateTokenAsync(BenchServer server, CancellationToken ct)
    {
        await server.CallAsync(
            UserApi.Put.Bind("reader", new([new(Role.Viewer)], Password: "correct horse battery")),
            ct
        );
        return (
            await server.CallAsync(UserApi.CreateCredential.Bind(new(CredentialKind.Token, "pages", "reader")), ct)
        ).Text;
    }

    private static async Task<Page> OpenAsync(BenchServer server, string token, CancellationToken ct)
    {
        var page = new Page(server.Https, token);
        foreach (var list in Lists)
            await page.FollowAsync(
                $"/v1/{list}{(list.Contains('?', StringComparison.Ordinal) ? '&' : '?')}watch=true",
                ct
            );
        return page;
    }

    /// <summary>Sends the requests of an open page and reads the responses.</summary>
    private sealed class Page : IDisposable
    {
        private readonly HttpClient _http;
        private readonly List<HttpResponseMessage> _answers = [];

        public Page(Uri server, string token)
        {
            _http = new HttpClient(
                new HttpClientHandler
                {
                    ServerCertificateCustomValidationCallback =
                        HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
                }
            )
            {
                BaseAddress = server,
                DefaultRequestVersion = HttpVersion.Version20,
                DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Timeout = Timeout.InfiniteTimeSpan,
            };
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        }

        public async Task FollowAsync(string path, CancellationToken ct)
        {
            var response = await _http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, ct);
            _answers.Add(response.EnsureSuccessStatusCode());
            _ = ReadAsync(response);
        }

        public void Dispose()
        {
            _answers.ForEach(a => a.Dispose());
            _http.Dispose();
        }

        private static async Task ReadAsync(HttpResponseMessage response)
        {
            try
            {
                await (await response.Content.ReadAsStreamAsync()).CopyToAsync(Stream.Null);
            }
            catch (Exception ex) when (ex is IOException or HttpRequestException or ObjectDisposedException)
            {
                // The page was closed.
            }
        }
    }
}
