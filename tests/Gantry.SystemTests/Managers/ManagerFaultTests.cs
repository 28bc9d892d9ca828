using System.Net.Sockets;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Tasks;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Managers;

/// <summary>Kills, pauses and partitions managers under load: each fault once, or 200 faults with <c>./dev test-long</c>.</summary>
[MostlyWaits]
public sealed class ManagerFaultTests
{
    private static readonly Fault[] Faults =
    [
        new("kill", (victim, _) => victim.Process.KillAsync(Ct), (victim, _) => Task.Run(() => victim.Start())),
        new("pause", (victim, _) => victim.Process.FreezeAsync(Ct), (victim, _) => victim.Process.ThawAsync(Ct)),
        new("partition", (victim, _) => victim.Machine.CutAsync(Ct), (victim, _) => victim.Machine.HealAsync(Ct)),
        new(
            "one-way link",
            (victim, other) => victim.Machine.IgnoreAsync(other.Machine, Ct),
            (victim, other) => victim.Machine.ListenToAsync(other.Machine, Ct)
        ),
        new(
            "pause with etcd",
            (victim, _) => SignalAllAsync(victim, "-STOP"),
            (victim, _) => SignalAllAsync(victim, "-CONT")
        ),
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_history_stays_linearizable_no_container_restarts_and_each_job_runs_once()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 3, Ct);
        await cluster.StartAsync();

        // Only the managers are under test: a victim's worker is silent too, and its tasks would rightly be replaced.
        await cluster.RunAsync(
            cluster.Nodes[0],
            "gantry node promote m2 m3; gantry cluster update --down-after 5m --restart-grace 5m"
        );
        await cluster.DeployAsync("app", Composes.Sleeper(replicas: 3));
        var before = await cluster.ListContainersAsync("app");
        var runs = Directory.CreateDirectory(Path.Combine(cluster.Nodes[0].Folder, "runs")).FullName;
        await using var clients = new RegisterClients(cluster.Nodes);

        var (random, rounds) = (new Random(40), LongRun.IsEnabled ? 200 : Faults.Length);
        for (var round = 0; round < rounds; round++)
        {
            var leader = await cluster.WaitForManagersAsync(cluster.Nodes[0], 3);
            var victim = round < Faults.Length || random.Next(2) == 0 ? leader : cluster.Nodes[random.Next(3)];
            var (fault, other) = (
                Faults[round % Faults.Length],
                cluster.Nodes.Except([victim]).ElementAt(random.Next(2))
            );
            var (stack, job) = (
                $"job{round}",
                Composes.Shell(
                    $"echo {round} >> /runs/all",
                    "network_mode: none",
                    $"volumes: ['{runs}:/runs']",
                    "deploy: {mode: replicated-job}"
                )
            );
            var submitted = cluster.WaitUntilAsync(
                async () => (await other.Api.TryDeployAsync(stack, job, Ct)).IsAccepted,
                $"{stack} is accepted"
            );

            await fault.Begin(victim, other);
            await clients.WaitForWriteAsync(cluster, $"during the {fault.Name} of {victim.Name} in round {round}");
            await fault.End(victim, other);
            await clients.WaitForWriteAsync(cluster, $"after the {fault.Name} of {victim.Name} in round {round}");
            await submitted;
            await cluster.WaitForManagersAsync(victim, 3);
        }

        await clients.StopAsync();
        Assert.Null(LinearizabilityChecker.FindViolation(clients.History));
        var last = await cluster.WaitForManagersAsync(cluster.Nodes[0], 3);
        await cluster.WaitUntilAsync(
            async () =>
                (await last.Api.GetTasksAsync(null, all: true, Ct)).Count(task =>
                    task.Observed.State == TaskState.Complete
                ) >= rounds,
            "all jobs complete"
        );
        var ran = (await File.ReadAllLinesAsync(Path.Combine(runs, "all"), Ct)).Select(int.Parse).Order().ToList();
        if (ran.CountBy(round => round).FirstOrDefault(round => round.Value > 1) is { Value: > 1, Key: var twice })
            Assert.Fail(
                await cluster.RunAsync(
                    last,
                    $"gantry ps --all -o json job{twice}; gantry events --stack job{twice}; gantry events --limit 5000 | grep node"
                )
            );
        Assert.Equal(Enumerable.Range(0, rounds), ran);
        Assert.Equal(3, (await last.Api.GetTasksAsync("app", all: true, Ct)).Count);
        Assert.Equal(before, await cluster.ListContainersAsync("app"));
        await cluster.RunAsync(last, "gantry audit verify");
        TestContext.Current.SendDiagnosticMessage(
            $"{rounds} faults, {clients.History.Count} operations, {clients.Failures.Count} failed requests"
        );
    }

    [Fact]
    public async Task No_request_fails_when_the_leader_is_stopped_in_order()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 3, Ct);
        await cluster.StartAsync();
        var leader = await cluster.WaitForManagersAsync(cluster.Nodes[0], 3);
        await using var clients = new RegisterClients(cluster.Nodes.Except([leader]));
        await clients.WaitForWriteAsync(cluster, "at first");

        Assert.Equal(ExitCode.Ok, (await leader.Process.TerminateAsync(Ct)).ExitCode);
        await clients.WaitForWriteAsync(cluster, "after the stop");
        await clients.StopAsync();

        Assert.True(clients.Failures.IsEmpty, cluster.Describe(string.Join('\n', clients.Failures)));
    }

    // The clients of the other test cannot see this: theirs is a read that began before the new leader's write.
    [Fact]
    public async Task A_leader_that_was_replaced_while_frozen_answers_no_read_from_its_old_state()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 3, Ct);
        await cluster.StartAsync();
        var former = await cluster.WaitForManagersAsync(cluster.Nodes[0], 3);
        var other = cluster.Nodes.First(node => node != former);
        await cluster.RunAsync(former, "gantry node update --label-add value=old m1");
        using var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await client.ConnectAsync(new UnixDomainSocketEndPoint(former.SocketPath), Ct);
        await former.Api.GetTextAsync(NodeApi.Get.Bind("m1"), Ct);

        await former.Process.FreezeAsync(Ct);
        await cluster.WaitUntilAsync(
            async () =>
                (await other.Admin.RunAsync(Ct, "node", "update", "--label-add", "value=new", "m1")).ExitCode == 0,
            "another manager accepts a change"
        );
        await client.SendAsync("GET /v1/nodes/m1 HTTP/1.0\r\nHost: gantry\r\n\r\n"u8.ToArray(), Ct);
        await former.Process.ThawAsync(Ct);

        using var response = new StreamReader(new NetworkStream(client));
        Assert.Contains("\"value\":\"new\"", await response.ReadToEndAsync(Ct), StringComparison.Ordinal);
    }

    private static Task<string> SignalAllAsync(ManagerNode node, string signal) =>
        HostTool.RunAsync(Ct, ["kill", signal, .. node.ListProcesses().Select(id => $"{id}")]);

    /// <param name="Begin">Gets the victim, and another manager.</param>
    private sealed record Fault(
        string Name,
        Func<ManagerNode, ManagerNode, Task> Begin,
        Func<ManagerNode, ManagerNode, Task> End
    );
}
