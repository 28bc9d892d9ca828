using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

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
