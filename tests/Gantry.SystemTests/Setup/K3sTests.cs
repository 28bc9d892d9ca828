using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Setup;

/// <summary>The K3s stand-in checks options and tokens. It has no embedded etcd, so the loss of a server is not tested.</summary>
/// <remarks>Runs alone, because an API server and three kubelets take both cores.</remarks>
[Collection(nameof(Alone))]
public sealed class K3sTests
{
    [Fact]
    public async Task A_highly_available_cluster_has_three_servers_and_keeps_them()
    {
        await ProvisioningLab.SkipUnlessInstalledAsync("/opt/kubernetes/bin/kubelet");
        await using var lab = await ProvisioningLab.StartAsync(workers: 2);

        await lab.RunAsync(
            $"gantry k3s create lab --ha --nodes m1,m2,m3 --version v1.34.3+k3s1 --sha256 {ProvisioningLab.K3sChecksum} --source {ProvisioningLab.K3sStandIn}"
        );

        Assert.Contains(
            "m1 (server), m2 (server), m3 (server)",
            await lab.RunAsync("gantry k3s ls"),
            StringComparison.Ordinal
        );
        Assert.Equal(
            "node/m1 node/m2 node/m3",
            await lab.RunAsync(
                "gantry k3s kubeconfig lab >kubeconfig; /opt/kubernetes/bin/kubectl --kubeconfig kubeconfig get nodes -o name | xargs"
            )
        );
        Assert.Contains(
            "at least 3 nodes",
            (await lab.TryRunAsync("gantry k3s remove-node lab m3")).Errors,
            StringComparison.Ordinal
        );
        await lab.RunAsync("gantry k3s rm lab --yes");
    }
}
