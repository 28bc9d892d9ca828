using Gantry.ClusterTests.Hosts;
using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;
using Gantry.Model.Nodes;

namespace Gantry.ClusterTests.Faults;

/// <summary>Tests a machine cloned from an existing node, whose data folder holds that node's key.</summary>
public sealed class CopiedMachineTests
{
    [Fact]
    public async Task A_cloned_machine_is_refused_with_instructions_and_can_then_join_as_a_new_node()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 2, ct);
        var (first, copy) = (cluster.Workers[0], cluster.Workers[1]);
        await copy.KillAsync(ct);
        Directory.Delete(copy.DataDirectory, recursive: true);
        Directory.CreateDirectory(copy.DataDirectory);
        await HostTool.RunAsync(ct, "cp", "-a", $"{first.DataDirectory}/.", copy.DataDirectory);

        copy.StartAgain();
        var rejection = $"{first.Machine.Address} is connected, so {copy.Machine.Address} was rejected";
        await Eventually.HoldsAsync(
            _ => Task.FromResult(copy.Log.Contains(rejection, StringComparison.Ordinal)),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("the copy is refused"),
            ct
        );

        Assert.DoesNotContain("Connection to the manager lost", first.Log, StringComparison.Ordinal);
        await copy.KillAsync(ct);
        File.Delete(Path.Combine(copy.DataDirectory, "node.key"));
        File.Delete(Path.Combine(copy.DataDirectory, "node.json"));
        copy.StartWith(await cluster.CreateTokenAsync(uses: 1, ct));
        await Eventually.HoldsAsync(
            async token =>
                await cluster.GetNodesAsync(token) is { } nodes
                && nodes.GetValueOrDefault($"{copy.Machine.Name}-2") == NodeState.Ready
                && nodes[first.Machine.Name] == NodeState.Ready,
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("both are nodes"),
            ct
        );
    }
}
