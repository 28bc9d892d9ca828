using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.SystemTests.Labs;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>iperf3 and a web server in the network of a container, asked from the network of another.</summary>
internal sealed partial class TrafficServer : IDisposable
{
    private const string Seconds = "1";
    private const int HttpPort = 8080;

    private readonly List<Process> _processes = [];

    /// <param name="container">A name that <see cref="GetNetworkAsync"/> takes.</param>
    public static async Task<TrafficServer> StartAsync(LabMachine machine, string container, CancellationToken ct)
    {
        var server = new TrafficServer();
        var network = await GetNetworkAsync(machine, container, ct);
        server.Start([network, "iperf3", "--server"]);
        server.Start([network, "caddy", "respond", "--listen", $":{HttpPort}", "--body", new string('x', 1024)]);
        return server;
    }

    /// <returns>Returns the nsenter argument for the container's network namespace.</returns>
    public static async Task<string> GetNetworkAsync(LabMachine machine, string container, CancellationToken ct) =>
        $"--net=/proc/{await machine.Engine.RunDockerAsync(ct, "inspect", "-f", "{{.State.Pid}}", container)}/ns/net";

    /// <returns>Megabits a second in one stream.</returns>
    public static async Task<double> StreamAsync(TrafficPath path, CancellationToken ct)
    {
        using var report = JsonDocument.Parse(
            await HostTool.RunAsync(
                ct,
                "nsenter",
                path.From,
                "iperf3",
                "--client",
                path.To,
                "--time",
                Seconds,
                "--json"
            )
        );
        if (report.RootElement.TryGetProperty("error", out var error))
            throw new InvalidOperationException($"iperf3 failed at {path.To}: {error}");
        return report
                .RootElement.GetProperty("end")
                .GetProperty("sum_received")
                .GetProperty("bits_per_second")
                .GetDouble() / 1e6;
    }

    /// <returns>Requests a second over 32 connections.</returns>
    public static async Task<double> RequestsAsync(TrafficPath path, CancellationToken ct)
    {
        var output = await HostTool.RunAsync(
            ct,
            "nsenter",
            path.From,
            "wrk",
            "-t1",
            "-c32",
            $"-d{Seconds}s",
            $"http://{path.To}:{HttpPort}/"
        );
        if (
            output.Contains("Non-2xx", StringComparison.Ordinal)
            || output.Contains("Socket errors", StringComparison.Ordinal)
        )
            throw new InvalidOperationException($"Some answers of {path.To} were wrong: {output}");
        return double.Parse(RateLine().Match(output).Groups[1].Value, CultureInfo.InvariantCulture);
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
    }

    private void Start(IReadOnlyList<string> command)
    {
        var process = Process.Start(
            new ProcessStartInfo("nsenter", command) { RedirectStandardOutput = true, RedirectStandardError = true }
        ) ?? throw new InvalidOperationException($"{command[1]} did not start.");
        process.OutputDataReceived += (_, _) => { };
        process.ErrorDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _processes.Add(process);
    }

    [GeneratedRegex(@"Requests/sec:\s*([0-9.]+)")]
    private static partial Regex RateLine();
}

/// <param name="From">The client's network, from <see cref="TrafficServer.GetNetworkAsync"/>.</param>
/// <param name="To">The server's address.</param>
internal sealed record TrafficPath(string From, string To);
