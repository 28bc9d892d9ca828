using System.Net.Sockets;
using System.Text;
using Gantry.Cli.Output;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Managers;

/// <summary>Runs docs/upgrading.md on three nodes, while clients send requests through the ingress of each.</summary>
[MostlyWaits]
public sealed class UpgradeTests : IDisposable
{
    private const string Upgrade = "gantry cluster upgrade --to ./gantry";
    private const string TrialWorker = "/gantry.trial\0worker\0";

    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: ["sh", "-c", "hostname >/index.html; exec httpd -f -p 8080 -h /"]
            x-gantry:
              ingress: {host: upgrade.test, port: 8080}
            deploy: {replicas: 3}
        """;

    private readonly string _home = Directory.CreateTempSubdirectory("gc-upgrade-").FullName;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task Failed_and_successful_upgrades_restart_no_container_and_lose_no_request()
    {
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint($"{_home}/notify"));
        await using var cluster = await LabCluster.StartAsync(
            workers: 2,
            Ct,
            variables: new Dictionary<string, string> { ["NOTIFY_SOCKET"] = $"{_home}/notify" },
            hasOwnBinaries: true
        );
        var machines = cluster.Lab.Machines;
        await cluster.Server.DeployAndWaitAsync(RandomStack.CreateName("upgrade"), Compose, Ct);
        await Task.WhenAll(machines.Select(m => WaitForIngressAsync(cluster, m)));
        var containers = cluster.Running().Select(c => c.Id).Order().ToList();
        var clients = machines
            .Select(m =>
                m.Network.RunAsync(
                    Ct,
                    "sh",
                    "-c",
                    RoutedStack.BuildRequestLoop(BuildRequest(cluster, m), $"sleep 0.1; [ -e {_home}/done ]")
                )
            )
            .ToList();

        await File.WriteAllTextAsync($"{_home}/gantry", "not a program", Ct);
        await RunAsync(cluster, Upgrade, error: "m1, m2, m3. The file is not a Gantry binary");
        await File.WriteAllTextAsync(
            $"{_home}/gantry",
            "#!/bin/sh\n[ $1 = --version ] && echo gantry 999.0.0 || exit 13",
            Ct
        );
        await RunAsync(cluster, Upgrade, error: "m1 failed. The new binary exited with code 13");

        await GantryBinary.CopyAsync(_home, Ct);
        await File.AppendAllTextAsync($"{_home}/gantry", "another build", Ct);
        await Task.WhenAll(
            RunAsync(cluster, Upgrade, error: "m2 failed. The new binary exited"),
            SignalAsync(machines[1], TrialWorker, HostProcesses.Kill)
        );
        await Task.WhenAll(
            RunAsync(
                cluster,
                $"{Upgrade} --node-timeout 5s",
                error: "m2 failed. The new binary did not become healthy"
            ),
            SignalAsync(machines[1], TrialWorker, HostProcesses.Stop)
        );
        await AssertRunsAsync(machines.Take(1), $"{_home}/gantry");
        await AssertRunsAsync(machines.Skip(1), GantryBinary.Path);

        await RunAsync(cluster, Guide.ReadScript("upgrading.md", "Upgrade the cluster"));
        await AssertRunsAsync(machines, $"{_home}/gantry");
        await File.WriteAllTextAsync($"{_home}/done", "", Ct);
        Assert.Equal("", string.Concat(await Task.WhenAll(clients)));
        Assert.Equal(containers, cluster.Running().Select(c => c.Id).Order());
        Assert.Equal(["READY=1"], ReadMessages(systemd).Distinct());
        Assert.All(cluster.Workers, worker => Assert.False(worker.HasExited));

        // The worker still supervises the ingress that it started before the upgrade.
        await SignalAsync(machines[2], "\0ingress\0", HostProcesses.Kill);
        await WaitForIngressAsync(cluster, machines[2]);
    }

    private async Task RunAsync(LabCluster cluster, string script, string? error = null)
    {
        var command = new GantryCommand(_home) { ["GANTRY_HOST"] = $"unix://{cluster.Server.SocketPath}" };
        var outcome = await command.RunScriptAsync(script, Ct);
        if (
            outcome.ExitCode != (error is null ? ExitCode.Ok : ExitCode.Error)
            || !outcome.Errors.Contains(error ?? "", StringComparison.Ordinal)
        )
            Assert.Fail(await cluster.FormatDiagnosticsAsync($"Expected {error ?? "success"}: {outcome}"));
    }

    private static async Task AssertRunsAsync(IEnumerable<LabMachine> machines, string binary)
    {
        foreach (var machine in machines)
        {
            var node = (await FindProcessesAsync(machine, "\0--data-dir\0")).First();
            await machine.Network.RunAsync(Ct, "cmp", binary, $"/proc/{node}/exe");
            await machine.Network.RunAsync(Ct, "cmp", binary, machine.Network.Binary!);
        }
    }

    private static async Task SignalAsync(LabMachine machine, string arguments, int signal) =>
        HostProcesses.Signal(signal, await FindProcessesAsync(machine, arguments));

    private static async Task<List<int>> FindProcessesAsync(LabMachine machine, string arguments)
    {
        var (found, _) = await Eventually.FindAsync(
            _ => Task.FromResult(machine.Network.Processes.Where(IsMatch).ToList() is [_, ..] ids ? ids : null),
            2 * Eventually.WaitTimeout,
            () => Task.FromResult($"{machine.Name} runs {arguments.Replace('\0', ' ')}"),
            Ct
        );
        return found;

        bool IsMatch(int process)
        {
            try
            {
                return File.ReadAllText($"/proc/{process}/cmdline").Contains(arguments, StringComparison.Ordinal);
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    private static string BuildRequest(LabCluster cluster, LabMachine machine) =>
        $"busybox wget --header 'Host: upgrade.test' http://{(machine == cluster.ServerMachine ? cluster.Server.Ingress.Authority : machine.Address)}/";

    private static Task<TimeSpan> WaitForIngressAsync(LabCluster cluster, LabMachine machine) =>
        Eventually.HoldsAsync(
            async ct =>
                await machine.Network.RunAsync(ct, "sh", "-c", $"{BuildRequest(cluster, machine)} -q -O - || true")
                != "",
            Eventually.WaitTimeout,
            () => Task.FromResult($"the ingress of {machine.Name} answers"),
            Ct
        );

    private static IEnumerable<string> ReadMessages(Socket socket)
    {
        var buffer = new byte[64];
        while (socket.Available > 0)
            yield return Encoding.UTF8.GetString(buffer, 0, socket.Receive(buffer));
    }
}
