using System.Net;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Features.Observe.Telemetry;

public sealed class UsageRouteTests
{
    [Fact]
    public async Task Usage_history_is_available_for_the_cluster_a_node_and_a_service()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        var (node, task) = (rig.Store.Current.Nodes.Single(), rig.Store.Current.Tasks.Single());
        rig.Usages.Put(
            new NodeReport(node.Id, node.Facts, new NodeResourceUsage(0.5, 2 << 20), null)
            {
                Tasks = [new TaskCgroupUsage(task.Id, 0.25, 1 << 20)],
            }
        );
        rig.Usages.History.Record(rig.Store.Current, rig.Usages, TimeProvider.System.GetUtcNow());

        var cluster = await rig.CallAsync(MonitorApi.GetClusterUsage);
        var day = await rig.CallAsync(MonitorApi.GetNodeUsage.Bind("n1").WithQuery("last", "24h"));
        var web = await rig.CallAsync(MonitorApi.GetServiceUsage.Bind("shop_web").WithQuery("last", "90m"));

        var service = Assert.Single((await rig.CallAsync(MonitorApi.ListServiceUsage)).Items);
        Assert.Equal(
            ("shop_web", 1, 0.25),
            (service.Service, service.Tasks, Math.Round(service.Latest?.CpuCores ?? 0, 2))
        );
        Assert.Equal([.. Enumerable.Repeat<double?>(null, 11), service.Latest?.CpuCores], service.CpuLastHour);
        Assert.Equal(2, (await rig.CallAsync(NodeApi.Get.Bind("n1"))).CpuLastHour[^1] ?? 0, tolerance: 0.002);

        Assert.Equal((10, 2), (cluster.StepSeconds, Math.Round(Assert.Single(cluster.Points).CpuCores, 2)));
        Assert.Equal((300, 2), (day.StepSeconds, Math.Round(Assert.Single(day.Points).CpuCores, 2)));
        Assert.Equal((60, 0.25), (web.StepSeconds, Math.Round(Assert.Single(web.Points).CpuCores, 2)));
    }

    [Theory]
    [InlineData("59s")]
    [InlineData("25h")]
    [InlineData("1")]
    [InlineData("")]
    [InlineData("-1h")]
    [InlineData("999999999w999999999w")]
    public async Task An_unsupported_history_range_is_refused_by_name(string last)
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(MonitorApi.GetClusterUsage.WithQuery("last", last));

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Equal($"'last' must be a duration from 1m to 24h, such as 90m, but it is '{last}'.", problem.Detail);
    }
}
