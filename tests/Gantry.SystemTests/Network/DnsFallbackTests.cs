using System.Globalization;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Network;

/// <summary>Tests the names of services while the worker of the client's node is away.</summary>
public sealed class DnsFallbackTests
{
    private const string Compose = """
        x-common: &common {image: "busybox:1.36", command: httpd -f -h /etc, stop_signal: SIGKILL}
        services:
          db:
            <<: *common
            deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.hostname == m1]}}
          client:
            <<: *common
            deploy: {placement: {constraints: [node.hostname == m2]}}
        """;

    private const string Request = "timeout 5 wget -q -O /dev/null http://db/hostname";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Names_resolve_while_the_worker_restarts_is_frozen_or_is_killed()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        await cluster.AllowLateHeartbeatsAsync(Ct);
        await cluster.Server.DeployAndWaitAsync("names", Compose, Ct);
        var worker = cluster.Workers[0];
        await WaitForAnswerAsync();
        var first = Assert.Single(ListFallbacks());

        var failures = RunAsync($"until [ -e /done ]; do {Request} 2>&1; usleep 20000; done");
        await worker.TerminateAsync(Ct);
        await RunAsync(Request);
        worker.StartAgain();
        await WaitAsync(
            () => Task.FromResult(ListFallbacks() is [var only] && only != first),
            "the first fallback has ended"
        );
        await RunAsync("touch /done");
        Assert.Empty(await failures);

        // A query that arrives before the fallback listens must not fail, because programs such as nginx then exit.
        var second = $"{Assert.Single(ListFallbacks())}";
        await HostTool.RunAsync(Ct, "kill", "-STOP", second);
        await worker.KillAsync(Ct);
        var unansweredBefore = CountUnansweredPackets(second);
        var early = RunAsync("wget -q -O /dev/null http://db/hostname 2>&1 || true");
        await WaitAsync(
            () => Task.FromResult(CountUnansweredPackets(second) > unansweredBefore),
            "a query finds no server"
        );
        await HostTool.RunAsync(Ct, "kill", "-CONT", second);
        Assert.Empty(await early);

        worker.StartAgain();
        await WaitAsync(
            () => Task.FromResult(ListFallbacks() is [var only] && $"{only}" != second),
            "the second fallback has ended"
        );
        await worker.FreezeAsync(Ct);
        await WaitForAnswerAsync();
        await worker.KillAsync(Ct);
        await WaitForAnswerAsync();

        Directory.Delete(worker.DataDirectory, recursive: true);
        await WaitAsync(() => Task.FromResult(ListFallbacks() is []), "nothing is left of a removed node");

        List<int> ListFallbacks() => [.. worker.Machine.Network.Processes.Where(IsFallback)];

        Task<string> RunAsync(string script) =>
            worker.Machine.Engine.RunDockerAsync(
                Ct,
                "exec",
                RoutedStack.GetClientId(worker.Machine, "names"),
                "sh",
                "-c",
                script
            );

        Task WaitForAnswerAsync() =>
            WaitAsync(async () => await RunAsync($"{Request} || echo failed") == "", "db answers");

        Task WaitAsync(Func<Task<bool>> condition, string claim) =>
            Eventually.HoldsAsync(
                _ => condition(),
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync(claim),
                Ct
            );
    }

    [Fact]
    public async Task Names_resolve_while_a_service_that_publishes_port_53_has_no_replica()
    {
        const string withResolver = $$"""
            {{Compose}}
              resolver:
                <<: *common
                ports: ["53:53/udp"]
                deploy: {replicas: 0}
            """;
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        await cluster.Server.DeployAndWaitAsync("names", withResolver, Ct);
        var machine = cluster.Workers[0].Machine;

        await Eventually.HoldsAsync(
            async ct =>
                await machine.Engine.RunDockerAsync(
                    ct,
                    "exec",
                    RoutedStack.GetClientId(machine, "names"),
                    "sh",
                    "-c",
                    $"{Request} || echo failed"
                ) == "",
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("db answers"),
            Ct
        );
    }

    /// <summary>Reads <c>NoPorts</c> of UDP, in the network namespace of a process.</summary>
    private static long CountUnansweredPackets(string process) =>
        long.Parse(
            File.ReadLines($"/proc/{process}/net/snmp")
                .Last(line => line.StartsWith("Udp:", StringComparison.Ordinal))
                .Split(' ')[2],
            CultureInfo.InvariantCulture
        );

    private static bool IsFallback(int process)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/cmdline").Contains("--dns-fallback", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
