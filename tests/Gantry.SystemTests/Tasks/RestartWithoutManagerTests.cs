using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>Tests containers that crash on a node that has lost contact with the manager.</summary>
public sealed class RestartWithoutManagerTests
{
    // The service "first" frees a lower address, which the engine would give to the restarted container.
    private const string Compose = """
        x-common: &common
          image: busybox:1.36
          command: sleep 3600
          stop_signal: SIGKILL
          deploy: {placement: {constraints: [node.hostname == m2]}}
        services:
          first:
            <<: *common
            restart: "no"
          web:
            <<: *common
            command: sh -c 'echo -n x >>/data/index.html; exec httpd -f -p 8080 -h /data'
            depends_on: [first]
            volumes: [data:/data]
            ports: ["8080:8080"]
            x-gantry:
              ingress: {host: web.test, port: 8080}
              node_loss: {replace_after: never}
          client: *common
        volumes: {data: {}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_crashed_container_answers_again_and_the_manager_learns_of_its_restart()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var stack = RandomStack.CreateName("alone");
        await cluster.Server.DeployAndWaitAsync(stack, Compose, Ct);
        var machine = cluster.Workers[0].Machine;
        var (first, web) = (FindContainer("first")!, FindContainer("web")!);
        await WaitForAnswersAsync("x");

        await machine.IgnoreAsync(cluster.ServerMachine, Ct);
        await machine.Engine.RunDockerAsync(Ct, "kill", first, web);

        await WaitForAnswersAsync("xx");
        Assert.Null(FindContainer("first"));

        await machine.ListenToAsync(cluster.ServerMachine, Ct);
        await WaitAsync(
            async () =>
                (await cluster.RunGantryAsync(Ct, "events", "--filter", "type=task.restarted")).Output.Contains(
                    $"{stack}_web.1",
                    StringComparison.Ordinal
                ),
            "the restart is an event"
        );
        await WaitForAnswersAsync("xx");
        Assert.Equal(web, FindContainer("web"));

        string? FindContainer(string service) =>
            machine.Engine.Running().FirstOrDefault(c => c.Slot == $"{stack}_{service}.1")?.Id;

        Task WaitAsync(Func<Task<bool>> condition, string claim) =>
            Eventually.HoldsAsync(
                _ => condition(),
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync(claim),
                Ct
            );

        Task WaitForAnswersAsync(string text) =>
            WaitAsync(
                async () => (await GetAnswersAsync(machine, stack)).All(a => a.Trim() == text),
                $"port, ingress and name answer {text}"
            );
    }

    private static Task<string[]> GetAnswersAsync(LabMachine machine, string stack)
    {
        static string Get(string url) => $"timeout 3 busybox wget -q -O - --header 'Host: web.test' {url} || true";
        return Task.WhenAll(
            machine.Network.RunAsync(Ct, "sh", "-c", Get($"http://{machine.Address}:8080/")),
            machine.Network.RunAsync(Ct, "sh", "-c", Get($"http://{machine.Address}/")),
            machine.Engine.RunDockerAsync(
                Ct,
                "exec",
                RoutedStack.GetClientId(machine, stack),
                "sh",
                "-c",
                Get("http://web:8080/")
            )
        );
    }
}
