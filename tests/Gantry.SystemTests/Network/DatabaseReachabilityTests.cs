using Gantry.Model.Events;
using Gantry.Model.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>
/// A client that connects anew for each request reaches a single database as long as its container runs.
/// </summary>
public sealed class DatabaseReachabilityTests
{
    // The engine would run the first health check after an hour. The database listens only once the client has resolved
    // it.
    private const string Compose = """
        services:
          db:
            image: busybox:1.36
            init: true
            command: [sh, -c, "until [ -e /data/go ]; do sleep 0.1; done; exec httpd -f -h /data"]
            volumes: [data:/data]
            healthcheck: {test: "pidof httpd", interval: 1h, retries: 1}
            deploy: {placement: {constraints: [node.hostname == m2]}}
          client:
            image: busybox:1.36
            init: true
            command: sleep 100000
            depends_on: [db]
            deploy: {placement: {constraints: [node.hostname == m1]}}
        volumes: {data: }
        """;

    private const string Requests =
        "while :; do wget -q -O /dev/null http://db/go 2>>/failed && echo >>/answered; sleep 0.05; done";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_database_resolves_and_serves_early_and_stays_reachable_through_a_pause_or_worker_outage()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var worker = cluster.Workers[0];
        await cluster.Server.Api.DeployAsync("shop", Compose, Ct);
        await WaitAsync(
            async () =>
                (await cluster.RunGantryAsync(Ct, "exec", "shop_client", "nslookup", "-type=a", "db")).ExitCode == 0,
            "the name resolves"
        );
        await RunAsync("exec", "shop_db", "touch", "/data/go");
        await WaitAsync(
            async () =>
                (await cluster.RunGantryAsync(Ct, "exec", "shop_client", "wget", "-qO-", "http://db/go")).ExitCode == 0,
            "the database serves"
        );
        await RunAsync("exec", "-d", "shop_client", "sh", "-c", Requests);

        await RunAsync("volume", "backup", "shop_data", "--pause");
        await AssertReachableAsync();

        await worker.TerminateAsync(Ct);
        await WaitAsync(
            async () =>
                (await cluster.Server.Api.GetNodeEventsAsync(Ct)).Any(e => e.Event.Type == EventType.NodeWorkerStopped),
            "the worker has said that it stops"
        );
        await AssertReachableAsync();
        await WaitAsync(
            async () => (await cluster.GetNodesAsync(Ct))?[worker.Machine.Name] == NodeState.Down,
            "the node is down"
        );
        await AssertReachableAsync();

        worker.StartAgain();
        await cluster.WaitUntilReadyAsync(Eventually.WaitTimeout, Ct);
        await AssertReachableAsync();

        async Task AssertReachableAsync()
        {
            await RunAsync(
                "exec",
                "shop_client",
                "sh",
                "-c",
                ": >/answered; until [ -s /failed ] || [ $(wc -l </answered) -ge 10 ]; do sleep 0.1; done"
            );
            var failures = await RunAsync("exec", "shop_client", "cat", "/failed");
            Assert.True(failures.Length == 0, await cluster.FormatDiagnosticsAsync($"Requests failed:\n{failures}"));
        }

        async Task<string> RunAsync(params string[] args) =>
            (await cluster.RunGantryAsync(Ct, args)).ExpectSuccess().Output;

        Task WaitAsync(Func<Task<bool>> condition, string claim) =>
            Eventually.HoldsAsync(
                _ => condition(),
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync(claim),
                Ct
            );
    }
}
