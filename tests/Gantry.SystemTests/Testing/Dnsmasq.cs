using System.Diagnostics;
using System.Globalization;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// Debian's <c>dnsmasq</c> on loopback, with the names of a hosts file below <c>gantry.internal</c> and no others.
/// </summary>
internal sealed class Dnsmasq : IDisposable
{
    private readonly Process _process;

    private Dnsmasq(Process process, int port) => (_process, Port) = (process, port);

    public int Port { get; }

    /// <summary>Completes when it answers.</summary>
    public static async Task<Dnsmasq> StartAsync(string hostsFile, CancellationToken ct)
    {
        var port = Ports.FindFree();
        var start = new ProcessStartInfo(
            "dnsmasq",
            [
                "--keep-in-foreground",
                "--conf-file=/dev/null",
                $"--port={port}",
                "--listen-address=127.0.0.1",
                "--bind-interfaces",
                "--user=root",
                "--pid-file=",
                "--log-facility=/dev/null",
                "--no-resolv",
                "--no-hosts",
                $"--addn-hosts={hostsFile}",
                "--local=/gantry.internal/",
                "--local=/in-addr.arpa/",
            ]
        );
        var server = new Dnsmasq(
            Process.Start(start) ?? throw new InvalidOperationException("dnsmasq was not started."),
            port
        );
        try
        {
            await Eventually.HoldsAsync(
                async token =>
                    (
                        await HostTool.TryRunAsync(
                            token,
                            "dig",
                            "@127.0.0.1",
                            "-p",
                            port.ToString(CultureInfo.InvariantCulture),
                            "+tries=1",
                            "+time=1",
                            "gantry.internal"
                        )
                    ).ExitCode == 0,
                Eventually.WaitTimeout,
                () => Task.FromResult("dnsmasq answers"),
                ct
            );
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
