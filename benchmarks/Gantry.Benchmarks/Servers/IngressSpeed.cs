using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Gantry.Host.Files;
using Gantry.SystemTests.Ingress;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Servers;

/// <summary>HTTPS requests through Gantry's ingress and its peers, in turns. The load and the tasks share the cores with the proxy.</summary>
internal static partial class IngressSpeed
{
    private const string Traefik = "Traefik 3.7";
    private const string Nginx = "nginx 1.31";
    private const int Tasks = 10;
    private const int Rounds = 3;

    public static Benchmark Benchmark { get; } =
        new("ingress", $"HTTPS requests on 64 connections, beside {Traefik}, {Nginx} and plain YARP", async (run, ct) =>
            [.. await MeasureAsync(run.Binary, hosts: 1, ct), .. await MeasureAsync(run.Binary, hosts: 500, ct)]
        );

    private static async Task<List<Figure>> MeasureAsync(string binary, int hosts, CancellationToken ct)
    {
        using var folder = new WorkFolder("ingress");
        using var tasks = new AnsweringTasks(Tasks);
        var lineUp = new ProxyLineUp(new DirectoryInfo(folder.FullPath), tasks, hosts);
        var ports = Enumerable.Range(0, 4).Select(_ => (Http: Ports.FindFree(), Https: Ports.FindFree())).ToList();
        await using var gantry = await lineUp.StartGantryAsync(binary, ports[0], ct);
        await using var traefik = await lineUp.StartTraefikAsync(ports[1], ct);
        await using var nginx = await lineUp.StartNginxAsync(ports[2], ct);
        await using var yarp = await lineUp.StartYarpAsync(ports[3], ct);
        var script = lineUp.WriteLoadScript();

        // The first round opens the connections to the tasks, and lets the runtime compile plain YARP.
        List<Round> rounds = [];
        while (rounds.Count <= Rounds)
            rounds.Add(
                new(
                    await LoadAsync(gantry, 0),
                    await LoadAsync(traefik, 1),
                    await LoadAsync(nginx, 2),
                    await LoadAsync(yarp, 3)
                )
            );
        return Compare(rounds[1..], hosts == 1 ? "1 host" : $"{hosts} hosts", isHeadline: hosts == 1);

        Task<Load> LoadAsync(ProxyProcess proxy, int index) => SendLoadAsync(proxy, ports[index].Https, script, ct);
    }

    // Compare within each round, so that drift in the machine's speed affects both sides equally.
    private static List<Figure> Compare(List<Round> rounds, string hosts, bool isHeadline)
    {
        var (rate, cpu) = (Median(round => round.Ours.PerSecond), Median(round => round.Ours.Microseconds));
        return
        [
            new(
                $"{hosts}: requests a second ({rate:#,0}), over {Traefik}",
                Median(round => round.Ours.PerSecond / round.Traefik.PerSecond),
                "×",
                Target.AtLeast(1.25)
            )
            {
                Comparison = isHeadline ? new("An HTTPS request through the ingress", Traefik, IsRate: true) : null,
            },
            new(
                $"{hosts}: CPU for a request ({cpu:0} µs), over {Nginx}",
                Median(round => round.Ours.Microseconds / round.Nginx.Microseconds),
                "×",
                Target.AtMost(1.8)
            )
            {
                Comparison = isHeadline ? new("CPU for an HTTPS request", Nginx) : null,
            },
            new(
                $"{hosts}: the same, over plain YARP",
                Median(round => round.Ours.Microseconds / round.Yarp.Microseconds),
                "×"
            ),
        ];

        double Median(Func<Round, double> value) => Samples.Median(rounds.Select(value));
    }

    private static async Task<Load> SendLoadAsync(ProxyProcess proxy, int port, string script, CancellationToken ct)
    {
        const int Seconds = 4;
        var before = ReadCpuTime(proxy);
        var output = await HostTool.RunAsync(
            ct,
            "wrk",
            "-t1",
            "-c64",
            $"-d{Seconds}s",
            "-s",
            script,
            $"https://{ProxyLineUp.ServerName}:{port}/"
        );
        if (
            output.Contains("Non-2xx", StringComparison.Ordinal)
            || output.Contains("Socket errors", StringComparison.Ordinal)
        )
            throw new InvalidOperationException($"Some answers were wrong: {output}");

        var requests = double.Parse(RequestCount().Match(output).Groups[1].Value, CultureInfo.InvariantCulture);
        return new Load(requests / Seconds, (ReadCpuTime(proxy) - before).TotalMicroseconds / requests);
    }

    /// <summary>Includes the children, in which Gantry and nginx serve requests.</summary>
    private static TimeSpan ReadCpuTime(ProxyProcess proxy) =>
        proxy
            .ListProcesses()
            .Aggregate(TimeSpan.Zero, (sum, id) =>
            {
                using var process = Process.GetProcessById(id);
                return sum + process.TotalProcessorTime;
            });

    [GeneratedRegex(@"([0-9]+) requests in ")]
    private static partial Regex RequestCount();

    private sealed record Load(double PerSecond, double Microseconds);

    private sealed record Round(Load Ours, Load Traefik, Load Nginx, Load Yarp);
}
