using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Gantry.SystemTests.Testing;
using Gantry.Worker.Dns;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// The same 5,000 names from our DNS server and from dnsmasq with a hosts file, one after the other, asked by dnsperf.
/// </summary>
internal static partial class DnsSpeed
{
    private const int Names = 5_000;
    private const int Rounds = 9;

    // A rate that both servers sustain even under background load, so that queueing does not distort the latency.
    private const int SteadyPerSecond = 5_000;

    public static Benchmark Benchmark { get; } =
        new(
            "dns",
            "5,000 names, asked by dnsperf: answers per second and 99th percentile of the latency, over those of dnsmasq",
            RunAsync
        );

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("gantry-bench-");
        try
        {
            var (hosts, questions) = (
                Path.Combine(folder.FullName, "hosts"),
                Path.Combine(folder.FullName, "questions")
            );
            var services = Enumerable
                .Range(0, Names)
                .Select(i => new DnsServiceEntry(
                    "bench",
                    $"service-{i}",
                    [],
                    [new DnsReplicaAddress("1", new IPAddress([10, 128, (byte)(i >> 8), (byte)i]))]
                ))
                .ToList();
            await File.WriteAllLinesAsync(hosts, services.Select(s => $"{s.Replicas[0].Address} {GetName(s)}"), ct);
            await File.WriteAllLinesAsync(questions, services.Select(s => $"{GetName(s)} A"), ct);

            using var dnsmasq = await Dnsmasq.StartAsync(hosts, ct);
            using var server = new DnsServer(
                new DnsSettings(new IPEndPoint(IPAddress.Loopback, 0), "/dev/null"),
                run.Time,
                new Random(1),
                NullLogger<DnsServer>.Instance
            )
            {
                Names = new NameTable([new DnsNetwork("bench", IPNetwork.Parse("10.128.0.0/16"), services)], []),
            };
            await server.StartAsync(ct);
            while (server.Bound.Count == 0)
                await Task.Delay(TimeSpan.FromMilliseconds(10), run.Time, ct);
            var figures = await CompareAsync(server.Bound[0].Port, dnsmasq.Port, questions, ct);
            await server.StopAsync(ct);
            return figures;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task<IReadOnlyList<Figure>> CompareAsync(
        int ours,
        int theirs,
        string questions,
        CancellationToken ct
    )
    {
        var (rates, latencies) = (new List<double>(), new List<double>());
        for (var round = 0; round < Rounds; round++)
        {
            var (rate, otherRate) = (await RateAsync(ours, questions, ct), await RateAsync(theirs, questions, ct));
            var (latency, otherLatency) = (
                await LatencyAsync(ours, questions, ct),
                await LatencyAsync(theirs, questions, ct)
            );
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"   {rate:#,0} /s, dnsmasq {otherRate:#,0} /s; p99 {latency * 1000:0.000} ms, dnsmasq {otherLatency * 1000:0.000} ms"
                )
            );
            rates.Add(rate / otherRate);
            latencies.Add(latency / otherLatency);
        }

        return
        [
            new Figure("answers per second, 5,000 names, over dnsmasq", Samples.Median(rates), "×", Target.AtLeast(1.0))
            {
                Comparison = new("A DNS answer", "dnsmasq", IsRate: true),
            },
            new Figure(
                "99th percentile of the latency at 5,000 questions per second, over dnsmasq",
                Samples.Median(latencies),
                "×",
                Target.AtMost(2.0)
            ),
        ];
    }

    private static async Task<double> RateAsync(int port, string questions, CancellationToken ct)
    {
        var output = await QueryAsync(port, questions, ct, "-l", "2");
        return double.Parse(RateLine().Match(output).Groups[1].Value, CultureInfo.InvariantCulture);
    }

    private static async Task<double> LatencyAsync(int port, string questions, CancellationToken ct)
    {
        var output = await QueryAsync(
            port,
            questions,
            ct,
            "-l",
            "2",
            "-v",
            "-Q",
            SteadyPerSecond.ToString(CultureInfo.InvariantCulture)
        );
        var latencies = AnswerLine()
            .Matches(output)
            .Select(m => double.Parse(m.Groups[1].Value, CultureInfo.InvariantCulture))
            .Order()
            .ToList();
        return latencies[latencies.Count * 99 / 100];
    }

    // Every query must return its address, so that fast errors do not count as answers.
    private static async Task<string> QueryAsync(
        int port,
        string questions,
        CancellationToken ct,
        params string[] arguments
    )
    {
        using var running = Process.Start(
            new ProcessStartInfo(
                "dnsperf",
                ["-s", "127.0.0.1", "-p", port.ToString(CultureInfo.InvariantCulture), "-d", questions, .. arguments]
            )
            {
                RedirectStandardOutput = true,
            }
        ) ?? throw new InvalidOperationException("dnsperf did not start.");
        var output = await running.StandardOutput.ReadToEndAsync(ct);
        await running.WaitForExitAsync(ct);
        return
            output.Contains("NOERROR ", StringComparison.Ordinal)
            && output.Contains("(100.00%)\n  Queries lost:         0 ", StringComparison.Ordinal)
            ? output
            : throw new InvalidOperationException(
                $"Some answers are missing or wrong: {output[Math.Max(0, output.Length - 1000)..]}"
            );
    }

    private static string GetName(DnsServiceEntry service) =>
        $"{service.Name}.{service.Stack}.{NetworkNameIndex.Domain}";

    [GeneratedRegex(@"Queries per second:\s+([0-9.]+)")]
    private static partial Regex RateLine();

    [GeneratedRegex(@"^> NOERROR \S+ A ([0-9.]+)", RegexOptions.Multiline)]
    private static partial Regex AnswerLine();
}
