using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>Tests service and host names with dots and capital letters.</summary>
public sealed class NameTests
{
    [Fact]
    public async Task A_task_is_found_by_name_when_any_part_contains_a_dot()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(tx => Rename(tx, "vm1.example.com"), TestContext.Current.CancellationToken);
        (
            await rig.DeployAsync(
                "shop",
                "services: {peer0.org1.example.com: {image: a}, every.where: {image: a, deploy: {mode: global}}, Web: {image: a}}"
            )
        )
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("shop", 3);

        foreach (
            var name in (string[])
                [
                    "shop_peer0.org1.example.com.1",
                    "peer0.org1.example.com.1",
                    "shop_every.where.vm1.example.com",
                    "shop_Web.1",
                ]
        )
            Assert.EndsWith(name, (await rig.CallAsync(TaskApi.Get.Bind($"{name}"))).Name, StringComparison.Ordinal);
        Assert.Equal(
            "peer0.org1.example.com",
            (await rig.CallAsync(ServiceApi.Get.Bind("shop_peer0.org1.example.com"))).Name
        );
    }

    [Theory]
    [InlineData("services: {web: {image: a}, Web: {image: a}}", "'Web' and 'web'")]
    [InlineData("services: {web: {image: a}, web.1: {image: a}}", "task 1 of service 'web'")]
    [InlineData("services: {-web: {image: a}}", "'-web'")]
    [InlineData("services: {web..a: {image: a}}", "'web..a'")]
    [InlineData("services: {web.: {image: a}}", "'web.'")]
    public async Task Indistinguishable_names_are_refused(string compose, string named)
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.DeployAsync("shop", compose);

        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Equal(422, problem.Status);
        Assert.Contains(named, problem.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Multiple_reasons_for_refusing_a_deploy_are_listed_separately()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.DeployAsync("shop", "services: {-a: {image: a}, b..c: {image: a}}");

        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Equal(["-a", "b..c"], problem.Problems!.Select(p => p.Split('\'')[1]));
    }

    private static Node Rename(Transaction tx, string name)
    {
        var node = tx.State.Nodes.Single() with { Name = name };
        tx.Put(node);
        return node;
    }
}
