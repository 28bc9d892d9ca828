using Gantry.Manager.Features.Apps.Networks;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Manager.Features.Apps.Networks;

public sealed class NetworkConsistencyCheckTests
{
    private const string Network = "shop_default";
    private const string Address = "10.128.64.2";

    [Fact]
    public async Task DNS_virtual_IPs_and_ingress_must_point_to_healthy_tasks_even_on_an_unresponsive_node()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.AddNodeAsync(
            "busy",
            new ReportedNodeProperties("linux", "amd64", "20.10.24", "1.41", 64, 1L << 36, 1L << 38)
        );
        await rig.DeployAsync(
            new StackSpec(
                "shop",
                [
                    new ServiceSpec(
                        "web",
                        new ContainerSpec("web:1") { Networks = [new NetworkAttachment(Network, [])] }
                    ),
                ],
                [new NetworkSpec(Network)],
                []
            )
        );
        var task = Assert.Single(rig.State.GetTasksOnNode(rig.State.FindNode("busy")!.Id));
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    task with
                    {
                        Observed = task.Observed with
                        {
                            State = TaskState.Running,
                            Addresses = [new TaskAddress(Network, Address)],
                        },
                    }
                ),
            TestContext.Current.CancellationToken
        );

        Assert.Empty(NetworkConsistencyCheck.Check(rig.State, [StatusWith([Address])]));
        Assert.Contains("DNS", GetFinding(StatusWith([])), StringComparison.Ordinal);
        var right = StatusWith([Address]) with
        {
            Services = [new ServiceEndpointStatus(Network, "shop_web", [Address], "10.255.0.1", [Address])],
            Ingress = [new("shop_web", [Address])],
        };
        Assert.Empty(NetworkConsistencyCheck.Check(rig.State, [right]));
        Assert.Contains(
            "virtual IP 10.255.0.1",
            GetFinding(right with { Services = [right.Services[0] with { Targets = ["10.128.64.9"] }] }),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "to 10.128.64.9,",
            GetFinding(right with { Ingress = [new("shop_web", ["10.128.64.9"])] }),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "ingress",
            GetFinding(right with { Ingress = [new("shop_web", [])] }),
            StringComparison.Ordinal
        );
        Assert.Contains("is away", GetFinding(right with { IngressProblem = "It is away." }), StringComparison.Ordinal);
        Assert.Contains(
            "over the mesh",
            GetFinding(StatusWith([]) with { Peers = [right.Peers[0] with { RoundTripMilliseconds = null }] }),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "no container there",
            GetFinding(new NodeNetworkStatus([], [], []) { Node = "busy" }),
            StringComparison.Ordinal
        );

        string GetFinding(NodeNetworkStatus status) =>
            Assert.Single(NetworkConsistencyCheck.Check(rig.State, [status])).Text;
    }

    private static NodeNetworkStatus StatusWith(IReadOnlyList<string> names) =>
        new(
            [new MeshPeer("busy", null, null, 0, 0, RoundTripMilliseconds: 1, 1420)],
            [new ServiceEndpointStatus(Network, "shop_web", names, null, [])],
            []
        )
        {
            Node = "client",
        };
}
