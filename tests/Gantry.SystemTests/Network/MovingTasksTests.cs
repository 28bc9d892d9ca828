using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>
/// Clients on one machine send requests by name, by published port and through the ingress, while tasks on all machines
/// come and go. <c>./dev test-long engines</c> runs it on newer engines, too.
/// </summary>
[MostlyWaits]
public sealed class MovingTasksTests
{
    private const int Connections = 13;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>
    /// A hundred partitions with <c>./dev test-long</c>, otherwise one. Each lasts long enough for the isolated tasks
    /// to be replaced.
    /// </summary>
    private static readonly (int Times, TimeSpan Each) Partitions = LongRun.IsEnabled
        ? (100, TimeSpan.FromSeconds(30))
        : (1, TimeSpan.FromSeconds(8));

    [Fact]
    public async Task No_request_is_lost_when_tasks_move_and_routing_recovers_after_a_kill_or_partition()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, Ct);
        var machines = cluster.Lab.Machines;
        var stack = RandomStack.CreateName("moving");
        await cluster.Server.DeployAndWaitAsync(stack, RoutedStack.Compose, Ct);

        var moved = Path.Combine(Path.GetTempPath(), stack);
        var clients = RoutedStack.StartClients(machines[2], stack, $"[ -e {moved} ]", "[ -e /moved ]", Ct);
        var load = await LoadAsync(machines[2], stack, moved);
        await RunGantryAsync("service", "restart", $"{stack}_web");
        await RunGantryAsync("node", "drain", machines[1].Name);
        await RunGantryAsync("node", "uncordon", machines[1].Name);
        await ScaleAsync(cluster, stack, 6);
        await File.WriteAllTextAsync(moved, "", Ct);
        await machines[2]
            .Engine.RunDockerAsync(Ct, "exec", RoutedStack.GetClientId(machines[2], stack), "touch", "/moved");
        if (await Task.WhenAll(clients) is not ["", "", ""] and var failures)
            Assert.Fail(
                await cluster.FormatDiagnosticsAsync(
                    $"Lost by port, ingress and name, until {RoutedStack.GetUptime()}:\n{string.Join("\n--\n", failures)}"
                )
            );
        AssertNoneLost(await Task.WhenAll(load));
        File.Delete(moved);

        await AssertTasksWaitForLatePacketsAsync(cluster, stack);
        await AssertTasksWaitForARestartingWorkerAsync(cluster, stack);
        for (var time = 0; time < Partitions.Times; time++)
            await AssertRoutingRecoversFromPartitionAsync(cluster, stack);

        // The engine reports container exits late. In this test it does not report them at all.
        var (host, process) = await RoutedStack.FindWebProcessAsync(machines.Take(2), stack, Ct);
        var throughIngress = Load(machines[2], [], machines[2].Address, moved, connections: 3 * Connections);
        await FaultRun.PassAsync(TimeSpan.FromSeconds(1), Ct);
        host.Freeze();
        HostProcesses.Signal(HostProcesses.Kill, [process]);
        var losses = await RoutedStack.SendRoundAsync([machines[2]], stack, Ct);
        await File.WriteAllTextAsync(moved, "", Ct);
        var report = await throughIngress;
        File.Delete(moved);
        await WaitUntilNoRequestIsLostAsync(cluster, stack, [machines[2]]);
        host.Thaw();

        // The ingress tries another task.
        AssertNoneLost([report]);
        Assert.Equal("", losses[1]);

        async Task RunGantryAsync(params string[] args) => (await cluster.RunGantryAsync(Ct, args)).ExpectSuccess();
    }

    /// <param name="reports">The reports of wrk.</param>
    private static void AssertNoneLost(string[] reports)
    {
        foreach (var report in reports)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(report);
            Assert.DoesNotMatch("Socket errors|Non-2xx", report);
            Assert.Matches(@"\b[1-9]\d* requests in", report);
        }
    }

    private static async Task AssertTasksWaitForLatePacketsAsync(LabCluster cluster, string stack)
    {
        var machines = cluster.Lab.Machines;
        await LoseMeshPacketsAsync("-I");
        var clients = machines[2]
            .Network.RunAsync(
                Ct,
                "sh",
                "-c",
                $"for i in $(seq 18); do timeout 20 busybox wget -q -O /dev/null http://{machines[2].Address}:8080/ 2>&1 || echo failed & done; wait"
            );
        await ScaleAsync(cluster, stack, 3, "--detach");
        await FaultRun.PassAsync(TimeSpan.FromSeconds(2), Ct);
        await LoseMeshPacketsAsync("-D");

        Assert.Equal("", await clients);
        await ScaleAsync(cluster, stack, 6);

        Task LoseMeshPacketsAsync(string change) =>
            Task.WhenAll(
                machines
                    .Take(2)
                    .Select(m =>
                        m.Network.RunAsync(
                            Ct,
                            "iptables",
                            "-w",
                            change,
                            "INPUT",
                            "-p",
                            "udp",
                            "-s",
                            machines[2].Address,
                            "-j",
                            "DROP"
                        )
                    )
            );
    }

    // The node keeps its rules while its worker is down, which here lasts longer than a task may drain.
    private static async Task AssertTasksWaitForARestartingWorkerAsync(LabCluster cluster, string stack)
    {
        var machine = cluster.Lab.Machines[2];
        (await cluster.RunGantryAsync(Ct, "cluster", "update", "--suspect-after", "50s", "--down-after", "1m")).Expect(
            0
        );
        await cluster.Workers[1].KillAsync(Ct);
        await ScaleAsync(cluster, stack, 3, "--detach");

        var lost = await machine.Network.RunAsync(
            Ct,
            "sh",
            "-c",
            RoutedStack.BuildRequestLoop(
                $"busybox wget http://{machine.Address}:8080/",
                RoutedStack.BuildEndCondition(seconds: 8)
            )
        );

        Assert.Equal("", lost);
        cluster.Workers[1].StartAgain();
        await ScaleAsync(cluster, stack, 4);
        (await cluster.RunGantryAsync(Ct, "cluster", "update", "--suspect-after", "3s", "--down-after", "8s")).Expect(
            0
        );
    }

    /// <summary>Waits for a whole round of requests without a loss.</summary>
    private static async Task WaitUntilNoRequestIsLostAsync(
        LabCluster cluster,
        string stack,
        IEnumerable<LabMachine> machines
    )
    {
        var lost = "";
        await Eventually.HoldsAsync(
            async _ =>
            {
                lost = string.Concat(await RoutedStack.SendRoundAsync(machines, stack, Ct));
                return lost.Length == 0;
            },
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync($"no request is lost: {lost}"),
            Ct
        );
    }

    private static async Task ScaleAsync(LabCluster cluster, string stack, int replicas, params string[] options) =>
        (await cluster.RunGantryAsync(Ct, ["service", "scale", $"{stack}_web={replicas}", .. options])).ExpectSuccess();

    private static async Task AssertRoutingRecoversFromPartitionAsync(LabCluster cluster, string stack)
    {
        var machines = cluster.Lab.Machines;
        await machines[1].CutAsync(Ct);
        await FaultRun.PassAsync(Partitions.Each, Ct);
        await machines[1].HealAsync(Ct);
        await WaitUntilNoRequestIsLostAsync(cluster, stack, machines.Skip(1));
    }

    /// <summary>
    /// Some 200 requests a second each by published port, through the ingress, and by virtual address, until a file
    /// exists.
    /// </summary>
    /// <returns>The reports of wrk.</returns>
    private static async Task<List<Task<string>>> LoadAsync(LabMachine machine, string stack, string until)
    {
        var client = RoutedStack.GetClientId(machine, stack);
        var address = (await machine.Engine.RunDockerAsync(Ct, "exec", client, "nslookup", "-type=a", "web"))
            .Split(' ')[^1]
            .Trim();
        string[] inside =
        [
            "nsenter",
            "-n",
            "-t",
            await machine.Engine.RunDockerAsync(Ct, "inspect", "-f", "{{.State.Pid}}", client),
        ];
        return
        [
            Load(machine, [], $"{machine.Address}:8080", until),
            Load(machine, [], machine.Address, until),
            Load(machine, inside, $"{address}:8080", until),
        ];
    }

    private static Task<string> Load(
        LabMachine machine,
        string[] enter,
        string target,
        string until,
        int connections = Connections
    ) =>
        machine.Network.RunAsync(
            Ct,
            [
                .. enter,
                "sh",
                "-c",
                $"""
                script=$(mktemp); echo 'function delay() return 40 end' >$script
                wrk -t 1 -c {connections} -d 20m --timeout 10s -s $script -H 'Host: moving.test' http://{target}/ & load=$!
                until [ -e {until} ]; do sleep 0.2; done; kill -INT $load; wait $load; rm $script
                """,
            ]
        );
}
