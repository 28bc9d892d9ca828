using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Hosts;

/// <summary>A manager whose data folder is put back from a copy, while its worker keeps running.</summary>
public sealed class RestoredStoreTests
{
    [Fact]
    public async Task A_task_that_ended_after_the_backup_is_replaced_and_its_stack_can_be_removed()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var (server, worker, stack) = (cluster.Server, cluster.Workers[0].Machine, RandomStack.CreateName("restored"));
        var copy = Path.Combine(server.Folder, "copy");
        await server.DeployAndWaitAsync(stack, Compose(1), ct);
        var seen = cluster.Running().Select(c => c.Id).ToHashSet();
        await server.TerminateAsync(ct);
        await HostTool.RunAsync(ct, "cp", "-a", server.DataDirectory, copy);
        await server.StartAgainAsync(ct);
        await server.DeployAndWaitAsync(stack, Compose(2), ct);
        seen.UnionWith(cluster.Running().Select(c => c.Id));

        await server.TerminateAsync(ct);
        Directory.Move(server.DataDirectory, Path.Combine(server.Folder, "newer"));
        Directory.Move(copy, server.DataDirectory);
        await server.StartAgainAsync(ct);

        await server.WaitUntilAsync(
            async token =>
                cluster.Running() is [var only]
                && !seen.Contains(only.Id)
                && await server.IsInServiceAsync(stack, token),
            Eventually.WaitTimeout,
            "a new task has replaced the one that the copy takes for running",
            ct
        );
        (await cluster.RunGantryAsync(ct, "stack", "rm", stack, "--yes")).Expect(0);
        Assert.Empty(cluster.Running());

        string Compose(int version) =>
            $$"""
                services:
                  web:
                    image: busybox:1.36
                    command: sleep infinity
                    stop_signal: SIGKILL
                    environment: {VERSION: "{{version}}"}
                    deploy:
                      placement: {constraints: [node.name == {{worker.Name}}]}
                """;
    }
}
