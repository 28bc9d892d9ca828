using Gantry.ClusterTests.Hosts;
using Gantry.ClusterTests.Testing;
using Gantry.Model.Nodes;

namespace Gantry.ClusterTests.Faults;

/// <summary>Tests a node that has lost contact with the manager.</summary>
public sealed class StopAfterTests
{
    private const string Compose = """
        services:
          leaves:
            image: busybox:1.36
            command: [sleep, "3600"]
            stop_signal: SIGKILL
            deploy: {mode: global}
            x-gantry: {node_loss: {stop_after: 5s}}
          stays:
            image: busybox:1.36
            command: [sleep, "3600"]
            stop_signal: SIGKILL
            deploy: {mode: global}
          waits:
            image: busybox:1.36
            command: [sleep, "3600"]
            stop_signal: SIGKILL
            deploy: {mode: global}
            x-gantry: {node_loss: {stop_after: 10m}}
        """;

    [Fact]
    public async Task A_partitioned_node_stops_only_tasks_that_opted_in_and_only_after_their_timeout()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var stack = RandomStack.CreateName("cut");
        await cluster.Server.DeployAndWaitAsync(stack, Compose, ct);
        var machine = cluster.Workers[0].Machine;
        Assert.Equal(["leaves", "stays", "waits"], ServicesOn(machine));

        await machine.CutAsync(ct);
        await Eventually.HoldsAsync(
            _ => Task.FromResult(!ServicesOn(machine).Contains("leaves")),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync($"{machine.Name} has stopped the task with the short timeout"),
            ct
        );

        await Eventually.HoldsAsync(
            async token => (await cluster.GetNodesAsync(token))?[machine.Name] == NodeState.Down,
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync($"{machine.Name} is down"),
            ct
        );
        Assert.Equal(["stays", "waits"], ServicesOn(machine));
        Assert.Equal(["leaves", "stays", "waits"], ServicesOn(cluster.ServerMachine));
    }

    private static IReadOnlyList<string> ServicesOn(LabMachine machine) =>
        [.. machine.Engine.Running().Select(c => c.Slot.Split('_', '.')[1]).Order(StringComparer.Ordinal)];
}
