using Gantry.SystemTests.Labs;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Managers;

/// <summary>A clone has the WireGuard key and the etcd member of the original, which only real ones can show.</summary>
public sealed class ClonedManagerTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_clone_of_a_manager_disturbs_neither_quorum_nor_mesh_and_the_runbook_removes_it()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(4, Ct);
        var (m1, original, m3, clone) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2], cluster.Nodes[3]);
        await cluster.FoundAsync();
        await cluster.RunAsync(m1, "gantry cluster update --suspect-after 2m --down-after 5m");
        original.Start();
        m3.Start();
        await WaitForAsync("test $(gantry node ls | grep -c Ready) = 3");
        await cluster.RunAsync(m1, "gantry node promote m2 m3");
        await cluster.WaitForManagersAsync(m1, 3);
        await cluster.DeployAsync(
            "site",
            "services: {web: {image: busybox:1.36, init: true, command: sleep 1d, deploy: {mode: global}}}"
        );
        var containers = await cluster.ListContainersAsync("site");
        await original.Process.TerminateAsync(Ct);
        await HostTool.RunAsync(Ct, "cp", "-a", original.DataDirectory, clone.DataDirectory);
        original.Start();
        await cluster.WaitForManagersAsync(m1, 3);
        await WaitForAsync("gantry network check");

        clone.Start();

        await WaitForAsync("(gantry conditions || true) | grep node_cloned");
        await cluster.WaitUntilAsync(
            () => Task.FromResult(clone.Process.Log.Contains("already runs at", StringComparison.Ordinal)),
            "the clone starts no etcd"
        );
        await WaitForAsync("gantry network check");

        // Every write now needs the original's member.
        await m3.Process.TerminateAsync(Ct);
        await cluster.WaitForManagersAsync(m1, 2);
        await cluster.RunAsync(m1, "for n in $(seq 20); do gantry secret set key$n --generate 8; done");
        m3.Start();
        Assert.DoesNotContain("has moved", await cluster.RunAsync(m1, "gantry events"), StringComparison.Ordinal);

        await clone.Process.TerminateAsync(Ct);
        await cluster.RunAsync(m1, "gantry node update m2 --forget-clones");
        await cluster.WaitForManagersAsync(m1, 3);
        await WaitForAsync("! (gantry conditions || true) | grep node_cloned");
        Assert.Equal(containers, await cluster.ListContainersAsync("site"));

        Task WaitForAsync(string script) =>
            cluster.WaitUntilAsync(async () => (await m1.Admin.RunScriptAsync(script, Ct)).ExitCode == 0, script);
    }
}
