using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Managers;

/// <summary>Runs the guides for several managers on machines with real engines.</summary>
[MostlyWaits]
public sealed class HighAvailabilityTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_rolling_update_and_its_clients_ride_through_promotion_a_killed_leader_and_demotion()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 4, Ct);
        cluster.TolerateLoad();
        await cluster.StartAsync();
        var (m1, m2, worker) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[3]);
        await cluster.DeployAsync("app", RoutedStack.Compose);
        await cluster.DeployAsync(
            "counter",
            Composes.Shell(
                "i=0; while true; do echo $((i += 1)); sleep 0.2; done",
                "deploy: {placement: {constraints: [node.hostname == m4]}}"
            )
        );
        var (app, counter) = (await cluster.ListContainersAsync("app"), await cluster.ListContainersAsync("counter"));
        var done = Path.Combine(worker.Folder, "done");
        var clients = RoutedStack.StartClients(worker.Machine, "app", $"[ -e {done} ]", "[ -e /done ]", Ct);

        await cluster.RunAsync(m1, ReadGuide("Add managers"));
        Assert.Equal(app, await cluster.ListContainersAsync("app"));
        await cluster.RunAsync(m1, "gantry cluster transfer-leader m1");

        // The context that the first manager has written knows only that manager, until it is used.
        var remote = new GantryCommand(m1.Folder)
        {
            Host = worker.Machine.Network,
            ["GANTRY_CONFIG"] = m1.ConfigPath,
            ["GANTRY_CONTEXT"] = m1.Name,
        };
        await cluster.RunAsync(remote, "gantry node ls");
        var update = cluster.RunAsync(remote, "gantry service update --env-add VERSION=2 app_web");
        List<int> lines = [];
        var logs = m2.Admin.WatchAsync(
            ["logs", "--follow", "counter_main"],
            line =>
            {
                lines.Add(int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
                return Task.FromResult(update.IsCompleted);
            },
            Ct
        );
        await cluster.WaitUntilAsync(
            async () =>
                lines.Count > 0 && (await m2.Api.GetTasksAsync("app", all: false, Ct)).Any(task => task.Revision == 2),
            "the update has begun"
        );
        await m1.Process.KillAsync(Ct);
        Assert.False(update.IsCompleted);
        Assert.Equal("through", await cluster.RunAsync(m2, "gantry exec counter_main echo through"));
        m1.Start();
        await update;
        Assert.Contains(await logs, (int[])[ExitCode.Ok, ExitCode.Interrupted]);
        Assert.Equal(Enumerable.Range(lines[0], lines.Count), lines);

        await cluster.WaitForManagersAsync(m1, 3);
        await cluster.RunAsync(m1, ReadGuide("Maintain a manager"));
        await cluster.RunAsync(m2, ReadGuide("Remove managers"));
        await cluster.WaitUntilAsync(
            async () => (await m2.Api.GetStatusAsync(Ct)).StoreBackend == "sqlite",
            "the store is in SQLite"
        );
        await cluster.RunAsync(m2, "gantry service restart app_web; gantry audit verify");
        Assert.False(Directory.Exists(Path.Combine(m1.DataDirectory, "keys")));

        await File.WriteAllTextAsync(done, "", Ct);
        await worker.Machine.Engine.RunDockerAsync(
            Ct,
            "exec",
            RoutedStack.GetClientId(worker.Machine, "app"),
            "touch",
            "/done"
        );
        var lost = await Task.WhenAll(clients);
        Assert.True(
            lost is ["", "", ""],
            cluster.Describe($"Lost by port, ingress and name:\n{string.Join("\n--\n", lost)}")
        );
        Assert.Equal(counter, await cluster.ListContainersAsync("counter"));
    }

    [Fact]
    public async Task A_minority_is_read_only_until_it_is_recovered_and_the_lost_managers_return_as_workers()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 3, Ct);
        await cluster.StartAsync();
        var (lost, survivor) = (cluster.Nodes.Take(2).ToList(), cluster.Nodes[2]);
        await cluster.RunAsync(
            lost[0],
            "gantry node promote m2 m3; gantry cluster update --down-after 5m --restart-grace 5m"
        );
        await cluster.DeployAsync("app", Composes.Sleeper(replicas: 3));
        var before = await cluster.ListContainersAsync("app");
        (await survivor.Admin.RunAsync(Ct, "cluster", "recover", "--yes")).Expect(ExitCode.Error);

        await Task.WhenAll(lost.Select(node => node.Process.KillAsync(Ct)));
        using (var stale = await survivor.Api.OpenAsync(ServiceApi.List, Ct))
        {
            Assert.Contains("app_main", await stale.Content.ReadAsStringAsync(Ct), StringComparison.Ordinal);
            Assert.True(stale.Headers.Contains(FailoverProtocol.StaleHeader));
        }

        Assert.Equal(FailoverProtocol.NoLeader, (await survivor.Api.TryRemoveAsync("app", Ct)).Problem?.Code);

        Assert.Equal(0, (await survivor.Process.TerminateAsync(Ct)).ExitCode);
        var stoppedAt = TimeProvider.System.GetUtcNow();
        survivor.Start();
        await cluster.WaitUntilAsync(() => File.Exists(survivor.SocketPath), "the survivor listens");
        var steps = Guide.ReadBlocks("recovery.md", "Recover from a surviving manager", "sh");
        await cluster.RunAsync(survivor, steps[0]);
        var recovery = await cluster.WaitForStatusAsync(survivor, status =>
            status.Restore?.SilentNodes is ["m1", "m2"]
        );
        Assert.True(recovery.Restore?.BackupCreatedAt < stoppedAt, "The state is dated by its last change.");

        // Until the confirmation, the user may still prefer the old managers.
        lost[0].Start();
        await cluster.WaitForStatusAsync(survivor, status => status.Restore?.SilentNodes is ["m2"]);
        Assert.True(File.Exists(Path.Combine(lost[0].DataDirectory, "etcd.json")));
        var givenUp = Assert.Single(lost[1].Machine.Engine.Running()).Name;
        await cluster.RunAsync(survivor, steps[1]);

        // Until the manager knows that the replacement runs, a node that returns keeps its task.
        await cluster.WaitUntilAsync(
            async () =>
                (await survivor.Api.GetAsync(TaskApi.List, Ct)).Items.Count(task =>
                    task.InService && task.Node != lost[1].Name
                ) == before.Count,
            "the task of the silent node is replaced"
        );
        Assert.Equal(before.Count + 1, CountContainers());

        lost[1].Start();
        await cluster.WaitUntilAsync(
            () => lost.All(node => !File.Exists(Path.Combine(node.DataDirectory, "etcd.json"))),
            "the old managers retire"
        );
        Assert.All(lost, node =>
            Assert.True(
                Directory.Exists(
                    Path.Combine(
                        Assert.Single(Directory.GetDirectories(node.DataDirectory, "before-restore-*")),
                        "manager",
                        "etcd"
                    )
                )
            )
        );
        await cluster.WaitForWorkersAsync(survivor);
        await cluster.RunAsync(
            survivor,
            "gantry node promote m1 m2; gantry cluster transfer-leader m1; gantry audit verify"
        );
        await cluster.WaitUntilAsync(() => CountContainers() == before.Count, "the replaced task has stopped");
        Assert.Contains(
            givenUp,
            Assert.Single(before.Except(await cluster.ListContainersAsync("app"))),
            StringComparison.Ordinal
        );

        int CountContainers() => cluster.Nodes.Sum(node => node.Machine.Engine.Running().Count);
    }

    private static string ReadGuide(string heading) => Guide.ReadScript("managers.md", heading);
}
