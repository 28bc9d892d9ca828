using System.Net;
using Gantry.Client.Routes;
using Gantry.Host.Streams;
using Gantry.Model.Nodes;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.NodeCalls;

public sealed class NodeClientTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_login_is_not_stored_if_the_node_is_lost_while_it_checks_it()
    {
        await using var rig = await ApiRig.StartAsync();
        rig.Worker = _ => Stream.Null;

        using var response = await rig.SendAsync(RegistryLoginApi.Put.Bind("r.example", new("ann", "x")));

        Assert.False(response.IsSuccessStatusCode);
        using var stored = await rig.SendAsync(RegistryLoginApi.Get.Bind("r.example"));
        Assert.Equal(HttpStatusCode.NotFound, stored.StatusCode);
    }

    [Fact]
    public async Task A_node_that_never_answers_is_missing_after_the_deadline()
    {
        await using var rig = await ApiRig.StartAsync();
        var time = new ManualTime();
        var client = ScriptedWorker.CreateClient(rig.Store, (_, _) => DuplexStream.CreatePair().One, time);

        var call = client.CallAllAsync(new NodeCommand.ReadNetworkStatus(), Ct);
        time.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal(["n1"], (await call.WaitAsync(TimeSpan.FromMinutes(1), Ct)).Missing);
    }

    [Fact]
    public async Task A_call_without_a_deadline_ends_when_its_node_is_down()
    {
        await using var rig = await ApiRig.StartAsync();
        var client = ScriptedWorker.CreateClient(rig.Store, (_, _) => DuplexStream.CreatePair().One, new ManualTime());

        var call = client.CallAllAsync(new NodeCommand.PrepareReboot(), Ct);
        await rig.Store.UpdateAsync(tx => tx.Put(tx.State.FindNode("n1")! with { State = NodeState.Down }), Ct);

        Assert.True(Assert.Single((await call.WaitAsync(TimeSpan.FromMinutes(1), Ct)).Failures).Error.IsTransient);
    }
}
