using System.Net.NetworkInformation;
using System.Net.Sockets;
using Gantry.Cli.Output;
using Gantry.Host.Streams;
using Gantry.Ingress.Hosting;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking;
using Gantry.Worker.StateFiles;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Hosting;

/// <summary>
/// A child process that answers the DNS queries of containers from the saved names while its worker is frozen or gone. It
/// exits when the next worker runs, or the node or its networks are removed. See decision 0066.
/// </summary>
internal sealed class DnsFallback(string dataDirectory, string workerSocket, string node)
{
    /// <summary>The first argument of the process. The parameters of this class follow.</summary>
    public const string Argument = "--dns-fallback";

    /// <summary>How often the worker writes a line to its standard input.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>A worker that is silent for this long is frozen. One that has handed over has closed its socket by then.</summary>
    private static readonly TimeSpan WorkerTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan BindPollInterval = TimeSpan.FromMilliseconds(5);

    private readonly TimeProvider _time = TimeProvider.System;

    public async Task<int> RunAsync(CancellationToken ct)
    {
        NativeMethods.BeginSession();
        using var input = new StreamReader(Console.OpenStandardInput());
        using var dns = new DnsServer(
            DnsSettings.Default with
            {
                Loopback = null,
            },
            _time,
            new Random(),
            NullLogger<DnsServer>.Instance
        );
        try
        {
            while (await WaitForHeartbeatAsync(input, dns, ct))
                dns.Listen(ServiceDiscoveryState.None.Resolvers);
            await TakeOverAsync(dns, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // Stopped by a signal.
        }

        return ExitCode.Ok;
    }

    /// <returns>False if the worker has stopped.</returns>
    private async Task<bool> WaitForHeartbeatAsync(StreamReader input, DnsServer dns, CancellationToken ct)
    {
        var heartbeat = input.ReadLineAsync(ct).AsTask();
        try
        {
            await heartbeat.WaitAsync(WorkerTimeout, _time, ct);
        }
        catch (TimeoutException)
        {
            await TryServeAsync(dns, ct);
        }

        return await heartbeat.WaitAsync(ct) is not null;
    }

    private async Task TakeOverAsync(DnsServer dns, CancellationToken ct)
    {
        var since = _time.GetTimestamp();
        if (!await TryServeAsync(dns, ct))
            return;
        while (dns is { Bound.Count: 0, Problems.Count: 0 })
            await Task.Delay(BindPollInterval, _time, ct);
        await Console.Out.WriteLineAsync("ready");

        do await Task.Delay(Interval, _time, ct);
        while (
            await TryServeAsync(dns, ct) && (_time.GetElapsedTime(since) < WorkerTimeout || !await HasWorkerAsync(ct))
        );
    }

    /// <summary>Reads the names again, and listens.</summary>
    /// <returns>False if there is nothing to serve any more.</returns>
    private async Task<bool> TryServeAsync(DnsServer dns, CancellationToken ct)
    {
        using var files = new WorkerStateFiles(
            dataDirectory,
            machineFolder: null,
            _time,
            NullLogger<WorkerStateFiles>.Instance
        );
        if (!File.Exists(Environment.ProcessPath) || files.LoadRoutes() is not { } state)
            return false;
        dns.Names = state.BuildNameTable(state.AssumeMesh(node));
        dns.Listen(state.Resolvers);
        if (dns.ExecuteTask is null)
            await dns.StartAsync(ct);

        var local = await IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddressesAsync();
        return state.Resolvers.IntersectBy(local.Select(own => own.Address), resolver => resolver.Address).Any();
    }

    private async Task<bool> HasWorkerAsync(CancellationToken ct)
    {
        try
        {
            await using var connection = await SocketDialer.ConnectUnixAsync(workerSocket, ct);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
