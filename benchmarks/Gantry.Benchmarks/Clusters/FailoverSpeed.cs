using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Managers;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Three managers of Gantry, Docker Swarm and Nomad, one system after the other, each with its defaults.</summary>
internal static class FailoverSpeed
{
    private const int Managers = 3;
    private const int Failovers = 5;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AttemptInterval = TimeSpan.FromMilliseconds(50);

    public static Benchmark Benchmark { get; } =
        new("failover", "three managers: the loss of the leader, beside Swarm and Nomad", RunAsync);

    private static TimeProvider Time => TimeProvider.System;

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var (figures, ours) = await MeasureGantryAsync(ct);
        await using var lab = await Lab.StartAsync(Managers, ct);
        if (File.Exists(NomadServers.Program))
        {
            await using var nomad = new NomadServers(lab.Machines);
            var seconds = await MeasureFailoverAsync(
                "Nomad",
                lab.Machines,
                () => nomad.WaitForLeaderAsync(ct),
                nomad.TryCreateJobAsync,
                ct
            );
            figures.Add(
                new Figure(
                    $"leader lost until the next change ({ours:0.00} s), over Nomad ({seconds:0.00} s)",
                    ours / seconds,
                    "×",
                    Target.AtMost(0.4)
                )
            );
        }

        var swarm = await MeasureSwarmAsync(lab.Machines, ct);
        return
        [
            .. figures,
            new Figure(
                $"leader lost until the next change ({ours:0.00} s), over Docker Swarm ({swarm:0.0} s)",
                ours / swarm,
                "×",
                Target.AtMost(0.1)
            )
            {
                Comparison = new("Until changes work again after the leader is lost", "Swarm"),
            },
        ];
    }

    private static async Task<(List<Figure> Figures, double Failover)> MeasureGantryAsync(CancellationToken ct)
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(Managers, ct);
        await cluster.StartAsync();
        var nodes = cluster.Nodes.ToList();
        nodes.ForEach(node => node.Api.PreferMinimalResponses());
        await cluster.RunAsync(nodes[0], "gantry node promote m2 m3");

        var failover = await MeasureFailoverAsync(
            "Gantry",
            [.. nodes.Select(node => node.Machine)],
            FindLeaderAsync,
            TryCreateAsync,
            ct
        );

        var failed = 0;
        for (var i = 0; i < Failovers; i++)
        {
            var leader = nodes[await FindLeaderAsync()];
            await using var clients = new RegisterClients(nodes.Except([leader]));
            await clients.WaitForWriteAsync(cluster, "before the stop");
            await leader.Process.TerminateAsync(ct);
            await clients.WaitForWriteAsync(cluster, "after the stop");
            await clients.StopAsync();
            failed += clients.Failures.Count;
            foreach (var failure in clients.Failures)
                Console.WriteLine($"   {failure}");
            leader.Start();

            // The others may list it as reachable before it listens, and the next round sends requests to it.
            await cluster.WaitForManagersAsync(leader, Managers);
        }

        return (
            [new("failed during five orderly stops of the leader", failed, "requests", Target.AtMost(0))],
            failover
        );

        async Task<int> FindLeaderAsync() => nodes.IndexOf(await cluster.WaitForManagersAsync(nodes[0], Managers));

        async Task<bool> TryCreateAsync(int manager, string name, CancellationToken token) =>
            (
                await nodes[manager]
                    .Api.TryDeployAsync(
                        name,
                        Composes.Shell("true", "network_mode: none", "pull_policy: never", "deploy: {replicas: 0}"),
                        token
                    )
            ).IsAccepted;
    }

    private static async Task<double> MeasureSwarmAsync(IReadOnlyList<LabMachine> machines, CancellationToken ct)
    {
        using var swarm = await Swarm.FormAsync(machines, Time, ct);
        var engine = machines[0].Engine;
        await engine.RunDockerAsync(
            ct,
            [
                "node",
                "promote",
                .. (await engine.RunDockerAsync(ct, "node", "ls", "-q")).Split(
                    '\n',
                    StringSplitOptions.RemoveEmptyEntries
                ),
            ]
        );
        return await MeasureFailoverAsync("Swarm", machines, FindLeaderAsync, TryCreateAsync, ct);

        HttpClient Connect(int manager) =>
            new(UnixSocketHttp.CreateHandler(machines[manager].Engine.SocketPath))
            {
                BaseAddress = new Uri("http://docker/v1.41/"),
            };

        async Task<int> FindLeaderAsync()
        {
            var (address, _) = await Eventually.FindAsync(
                FindLeaderAddressAsync,
                3 * Eventually.WaitTimeout,
                () => Task.FromResult("Swarm has three managers"),
                ct
            );
            return machines.ToList().FindIndex(machine => address == $"{machine.Address}:2377");
        }

        async Task<string?> FindLeaderAddressAsync(CancellationToken token)
        {
            using var http = Connect(0);
            using var response = await http.GetAsync(new Uri("nodes", UriKind.Relative), token);
            var managers = (await response.Content.ReadFromJsonAsync<JsonNode>(token) as JsonArray ?? [])
                .Select(node => node?["ManagerStatus"])
                .Where(status => $"{status?["Reachability"]}" == "reachable")
                .ToList();
            return managers.Count == Managers
                ? managers.Find(status => status?["Leader"] is not null)?["Addr"]?.ToString()
                : null;
        }

        async Task<bool> TryCreateAsync(int manager, string name, CancellationToken token)
        {
            using var http = Connect(manager);
            using var response = await http.PostAsJsonAsync(
                "configs/create",
                new JsonObject { ["Name"] = name, ["Data"] = "MQ==" },
                token
            );
            return response.IsSuccessStatusCode;
        }
    }

    /// <returns>The median time, in seconds, from cutting the leader's cable until another manager accepts a change.</returns>
    private static async Task<double> MeasureFailoverAsync(
        string system,
        IReadOnlyList<LabMachine> machines,
        Func<Task<int>> findLeader,
        Func<int, string, CancellationToken, Task<bool>> tryCreate,
        CancellationToken ct
    )
    {
        List<double> seconds = [];
        for (var round = 0; round < Failovers; round++)
        {
            await findLeader();
            await Task.Delay(Settling, Time, ct);
            var leader = await findLeader();
            await machines[leader].CutAsync(ct);
            var (start, accepted) = (Time.GetTimestamp(), new TaskCompletionSource<TimeSpan>());

            // Attempts overlap, so that a request that hangs on the old leader is not what is measured.
            using var attempting = new CancellationTokenSource(2 * Eventually.WaitTimeout);
            List<Task> attempts = [];
            for (; !accepted.Task.IsCompleted; await Task.Delay(AttemptInterval, Time, attempting.Token))
                attempts.Add(AttemptAsync($"r{round}-{attempts.Count}"));
            seconds.Add((await accepted.Task).TotalSeconds);
            await attempting.CancelAsync();
            await Task.WhenAll(attempts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await machines[leader].HealAsync(ct);

            async Task AttemptAsync(string name)
            {
                if (await tryCreate((leader + 1) % Managers, name, attempting.Token))
                    accepted.TrySetResult(Time.GetElapsedTime(start));
            }
        }

        Console.WriteLine($"   {system}: {string.Join(' ', seconds.Order().Select(s => $"{s:0.00}"))} s");
        return Samples.Median(seconds);
    }
}
