using Gantry.Model.Ids;
using Gantry.Model.Registries;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Wire;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>Tests that registry logins are sent only to nodes that pull from that registry.</summary>
public sealed class LoginTests
{
    private const string Host = "registry.test:5000";

    private readonly SampleObjects _samples = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_gets_the_login_for_a_registry_that_its_tasks_use()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        await StoreLoginAsync(rig);
        await RunAsync(rig, node.Id, $"{Host}/shop/web:1");
        using var managerClient = rig.CreateClient(node);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);

        Assert.Equal("secret", (await managerClient.GetRegistryLoginAsync(node.Id, Host, stack: null, Ct))?.Password);
    }

    [Fact]
    public async Task A_request_for_a_registry_login_that_the_node_does_not_need_is_refused_and_audited()
    {
        await using var rig = await LinkRig.StartAsync();
        var (node, other) = (await rig.JoinClusterAsync("web"), await rig.JoinClusterAsync("other"));
        await StoreLoginAsync(rig);
        await RunAsync(rig, node.Id, "registry.test/shop/web:1");
        await RunAsync(rig, node.Id, $"{Host}/shop/web:1", TaskState.Complete);
        await RunAsync(rig, other.Id, $"{Host}/shop/web:1");
        using var managerClient = rig.CreateClient(node);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            managerClient.GetRegistryLoginAsync(node.Id, Host, stack: null, Ct)
        );

        Assert.True(rejected.IsRefused, rejected.Message);
        Assert.Contains($"requested the login for {Host}", rejected.Message, StringComparison.Ordinal);
        await rig.WhenRecordedAsync($"the login for {Host}");
    }

    private static async Task StoreLoginAsync(LinkRig rig)
    {
        var login = rig.Cipher.Seal(JsonWithoutDefaults.WriteBytes(new RegistryLogin(Host, "ana", "secret")));
        await rig.Store.UpdateAsync(
            tx => tx.Put(new StoredRegistryLogin(Host, "ana", login, DateTimeOffset.UnixEpoch)),
            Ct
        );
    }

    private async Task RunAsync(LinkRig rig, NodeId node, string image, TaskState state = TaskState.Assigned)
    {
        var service = _samples.Service($"web{rig.Store.Current.Services.Count()}");
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.Put(service);
                tx.Put(SampleObjects.Revision(service.Id, 1) with { Container = new ContainerSpec(image) });
                tx.Put(_samples.Task(service, 1, node, state));
            },
            Ct
        );
    }
}
