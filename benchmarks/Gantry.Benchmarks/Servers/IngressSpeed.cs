using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Gantry.Model.Ingress;
using Gantry.SystemTests.Ingress;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// Requests through Gantry's ingress, that of the baseline, and Debian's Caddy: the same 500 hosts, the same tasks, one
/// after the other.
/// </summary>
internal static partial class IngressSpeed
{
    public const string Baseline = "a920529f";

    private const int Hosts = 500;
    private const int Tasks = 10;
    private const int Rounds = 5;

    /// <summary>Also listed in the certificate, because wrk requests the name that it connects to.</summary>
    private const string ServerName = "localhost";

    public static Benchmark Benchmark { get; } =
        new(
            "ingress",
            "requests through the ingress over Caddy, 500 hosts, 32 connections, with and without TLS",
            RunAsync
        );

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("gb-ingress-");
        try
        {
            using var tasks = new AnsweringTasks(Tasks);
            var certificate = SelfSignedCertificate.Create(ServerName);
            var (script, config) = (Path.Combine(folder.FullName, "hosts.lua"), CreateConfig(tasks, certificate));
            await File.WriteAllTextAsync(script, Script, ct);
            var (ours, caddys) = ((Ports.FindFree(), Ports.FindFree()), (Ports.FindFree(), Ports.FindFree()));
            await using var gantry = await ProxyProcess.StartGantryAsync(
                run.Binary,
                folder.CreateSubdirectory("new"),
                config,
                ours,
                ct
            );
            var baselines = (Ports.FindFree(), Ports.FindFree());
            await using var baseline = await ProxyProcess.StartGantryAsync(
                GantryBinary.GetBaseline(Baseline),
                folder.CreateSubdirectory("old"),
                config,
                baselines,
                ct
            );
            await using var caddy = await ProxyProcess.StartCaddyAsync(
                folder,
                FormatSites(tasks, caddys),
                GetHost(0),
                certificate,
                caddys,
                ct
            );
            return
            [
                .. (await CompareAsync([ours, baselines, caddys], script, ct)).SelectMany(scheme =>
                    Figures(scheme.Key, scheme.Value)
                ),
            ];
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <param name="proxies">In the order of <see cref="Round"/>.</param>
    private static async Task<Dictionary<string, List<Round>>> CompareAsync(
        (int Http, int Https)[] proxies,
        string script,
        CancellationToken ct
    )
    {
        var (plain, secure) = (new List<Round>(), new List<Round>());
        for (var round = 0; round < Rounds; round++)
        {
            plain.Add(await LoadEachAsync(proxies.Select(proxy => $"http://{ServerName}:{proxy.Http}/")));
            secure.Add(await LoadEachAsync(proxies.Select(proxy => $"https://{ServerName}:{proxy.Https}/")));
        }

        return new() { ["HTTP"] = plain, ["HTTPS"] = secure };

        async Task<Round> LoadEachAsync(IEnumerable<string> urls)
        {
            List<Load> loads = [];
            foreach (var url in urls)
                loads.Add(await LoadAsync(url, script, ct));
            return new(loads[0], loads[1], loads[2]);
        }
    }

    // Compare within each round, so that drift in the machine's speed affects both sides equally.
    private static IEnumerable<Figure> Figures(string scheme, List<Round> rounds) =>
        [
            new(
                $"{scheme}, requests per second over {Baseline} ({Samples.Median(rounds.Select(p => p.Baseline.PerSecond)):#,0} /s)",
                Samples.Median(rounds.Select(p => p.Ours.PerSecond / p.Baseline.PerSecond)),
                "×",
                Target.AtLeast(1)
            ),
            new(
                $"{scheme}, requests per second over Caddy ({Samples.Median(rounds.Select(p => p.Ours.PerSecond)):#,0} /s)",
                Samples.Median(rounds.Select(p => p.Ours.PerSecond / p.Caddy.PerSecond)),
                "×"
            )
            {
                Comparison =
                    scheme == "HTTPS" ? new("An HTTPS request through the ingress", "Caddy", IsRate: true) : null,
            },
            new(
                $"{scheme}, p99 over Caddy ({Samples.Median(rounds.Select(p => p.Ours.P99Milliseconds)):0.0} ms)",
                Samples.Median(rounds.Select(p => p.Ours.P99Milliseconds / p.Caddy.P99Milliseconds)),
                "×",
                Target.AtMost(0.7)
            ),
        ];

    private static IngressConfig CreateConfig(AnsweringTasks tasks, SelfSignedCertificate certificate)
    {
        var route = new IngressRoute(tasks.Port) { Tls = "bench", AllowsHttp = true };
        return new IngressConfig([
            .. Enumerable
                .Range(0, Hosts)
                .Select(i => new IngressBackendService(
                    "bench",
                    $"web-{i}",
                    [route with { Hosts = [GetHost(i)] }],
                    [tasks.GetAddress(i)]
                )),
        ])
        {
            Certificates =
            [
                new IngressCertificate("bench", 1, [ServerName]) { Pem = certificate.Chain + certificate.Key },
            ],
        };
    }

    private static string FormatSites(AnsweringTasks tasks, (int Http, int Https) ports) =>
        string.Concat(
            Enumerable
                .Range(0, Hosts)
                .Select(i =>
                    $"http://{GetHost(i)}:{ports.Http}, https://{GetHost(i)}:{ports.Https} {{\n  reverse_proxy {tasks.GetAddress(i)}:{tasks.Port}\n}}\n"
                )
        );

    private static string GetHost(int i) => $"web-{i}.example.com";

    private static async Task<Load> LoadAsync(string url, string script, CancellationToken ct)
    {
        using var wrk = Process.Start(
            new ProcessStartInfo("wrk", ["-t1", "-c32", "-d5s", "--latency", "-s", script, url])
            {
                RedirectStandardOutput = true,
            }
        ) ?? throw new InvalidOperationException("wrk did not start.");
        var output = await wrk.StandardOutput.ReadToEndAsync(ct);
        await wrk.WaitForExitAsync(ct);
        if (
            output.Contains("Non-2xx", StringComparison.Ordinal)
            || output.Contains("Socket errors", StringComparison.Ordinal)
        )
            throw new InvalidOperationException($"Some answers of {url} were wrong: {output}");
        var slowest = SlowestLine().Match(output);
        var unit = slowest.Groups[2].Value switch
        {
            "us" => 0.001,
            "ms" => 1,
            _ => 1_000,
        };
        return new Load(
            double.Parse(RateLine().Match(output).Groups[1].Value, CultureInfo.InvariantCulture),
            double.Parse(slowest.Groups[1].Value, CultureInfo.InvariantCulture) * unit
        );
    }

    /// <summary>A wrk script that sends each request to the next host.</summary>
    private static string Script =>
        $$"""
            local requests, i = {}, 0
            function init(args)
              for host = 1, {{Hosts}} do
                requests[host] = wrk.format("GET", "/", {["Host"] = "web-" .. (host - 1) .. ".example.com", ["User-Agent"] = "Mozilla/5.0 (X11; Linux x86_64)", ["Accept"] = "text/html"})
              end
            end
            function request()
              i = i % {{Hosts}} + 1
              return requests[i]
            end
            """;

    [GeneratedRegex(@"Requests/sec:\s*([0-9.]+)")]
    private static partial Regex RateLine();

    [GeneratedRegex(@"99%\s+([0-9.]+)(us|ms|s)")]
    private static partial Regex SlowestLine();

    private sealed record Load(double PerSecond, double P99Milliseconds);

    private sealed record Round(Load Ours, Load Baseline, Load Caddy);
}
