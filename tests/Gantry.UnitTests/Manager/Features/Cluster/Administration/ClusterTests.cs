using System.Net;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Cluster.Administration;

/// <summary>Tests reading and changing the cluster settings over HTTP.</summary>
public sealed class ClusterTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_use_of_the_address_pool_is_shown_for_each_node()
    {
        await using var rig = await ApiRig.StartAsync();
        await SetForeignAsync(rig, "10.128.62.0/24");
        await rig.DeployShopAsync();

        var cluster = await rig.CallAsync(ClusterApi.Get);

        Assert.Equal(
            ("10.128.0.0/9", 511, SchedulingStrategy.Spread),
            (cluster.AddressPool, cluster.MostNodes, cluster.Strategy)
        );
        Assert.Equal(
            new NodeAddressPool("n1", "10.128.0.0/18", Used: 1, Blocked: 2, Total: 127),
            Assert.Single(cluster.Nodes)
        );
    }

    [Fact]
    public async Task A_network_that_waits_for_a_range_gets_one_of_another_pool()
    {
        await using var rig = await ApiRig.StartAsync();
        await SetForeignAsync(rig, "10.128.0.0/9");
        await rig.DeployShopAsync();
        Assert.Single(Assert.Single(rig.Store.Current.Networks).Problems);

        using var response = await rig.SendAsync(ClusterApi.Update.Bind(new(AddressPool: "172.20.0.0/14")));

        response.EnsureSuccessStatusCode();
        // This must happen immediately, before the full reconciliation that runs every 30 s.
        await rig.WaitUntilAsync(
            state =>
                state.Networks.All(n => n.Problems.Count == 0 && n.Subnets.Values.SequenceEqual(["172.20.0.0/25"])),
            seconds: 15
        );
        using var events = await rig.SendAsync(EventApi.List);
        Assert.Contains(
            " changed the cluster settings: address pool 172.20.0.0/14, room for 15 nodes.",
            await events.Content.ReadAsStringAsync(Ct),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_node_certificate_lifetime_can_be_read_and_changed()
    {
        await using var rig = await ApiRig.StartAsync();
        Assert.Equal(TimeSpan.FromDays(90), (await rig.CallAsync(ClusterApi.Get)).NodeCertificateLife);

        using var response = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/cluster/update",
            """{"nodeCertificateLife":"12:00:00"}"""
        );

        Assert.Equal(
            TimeSpan.FromHours(12),
            (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ClusterItem)).NodeCertificateLife
        );
        using var events = await rig.SendAsync(EventApi.List);
        Assert.Contains(
            " changed the cluster settings: node certificates valid for 0.5 days.",
            await events.Content.ReadAsStringAsync(Ct),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("spread", 2)]
    [InlineData("binpack", 1)]
    public async Task The_strategy_of_the_cluster_ranks_nodes_for_services_that_name_none(string strategy, int nodes)
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.FindNode("n1")! with
                    {
                        Id = IdGenerator.CreateSeeded(9).CreateNodeId(),
                        Name = "n2",
                        Index = 1,
                    }
                ),
            Ct
        );

        using var response = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/cluster/update",
            $$"""{"strategy":"{{strategy}}"}"""
        );
        response.EnsureSuccessStatusCode();
        (
            await rig.DeployAsync(
                "shop",
                "services: {web: {image: web:1, deploy: {replicas: 4, resources: {reservations: {cpus: '0.1'}}}}}"
            )
        ).Dispose();

        await rig.WaitUntilAsync(state => state.Tasks.Count(t => t.NodeId is not null) == 4);
        Assert.Equal(nodes, rig.Store.Current.Tasks.Select(t => t.NodeId).Distinct().Count());
    }

    [Theory]
    [InlineData("""{"addressPool":"10.0.0.0"}""", "'10.0.0.0'")]
    [InlineData("""{"addressPool":"10.0.0.1/9"}""", "'10.0.0.1/9'")]
    [InlineData("""{"addressPool":"10.0.0.0/19"}""", "10.0.0.0/19 .*/18")]
    [InlineData("""{"heartbeatEvery":"00:00:00.05"}""", "100 ms .*1 min.* 50 ms")]
    [InlineData("""{"heartbeatEvery":"00:00:02"}""", "^--suspect-after .*4 s.* 3 s")]
    [InlineData("""{"downAfter":"00:00:03"}""", "^--down-after .*3 s.* 3 s")]
    [InlineData("""{"downAfter":"00:00:20","restartGrace":"00:00:15"}""", "^--restart-grace .*20 s.* 15 s")]
    [InlineData("""{"rebalance":"always"}""", "manual.*auto")]
    [InlineData("""{"nodeCertificateLife":"00:59:59"}""", "1 hour .*825 days")]
    [InlineData("""{"nodeCertificateLife":"825.00:00:01"}""", "1 hour .*825 days")]
    [InlineData("""{"imageRateMbits":-1}""", "Mbit/s")]
    [InlineData("""{"strategy":"random"}""", "spread.*binpack.*roundrobin.*epvm")]
    public async Task Invalid_settings_are_refused_by_name(string body, string values)
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(HttpMethod.Post, "/v1/cluster/update", body);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Matches(values, problem.Detail);
        Wording.Check(problem.Detail);
    }

    [Fact]
    public async Task Another_pool_is_refused_while_a_network_uses_the_current_one()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();

        using var response = await rig.SendAsync(ClusterApi.Update.Bind(new(AddressPool: "172.20.0.0/14")));

        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Contains("shop_default", problem.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pool_too_small_for_the_existing_nodes_is_refused()
    {
        await using var rig = await ApiRig.StartAsync();
        await ChangeNodeAsync(rig, n => n with { Index = 4 });

        using var response = await rig.SendAsync(ClusterApi.Update.Bind(new(AddressPool: "10.0.0.0/16")));

        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Matches(@"10\.0\.0\.0/16 .* 3 nodes .*/18 .* 5\b", problem.Detail);
    }

    [Fact]
    public async Task Heartbeat_settings_can_be_updated_partially_and_are_shown_in_full()
    {
        await using var rig = await ApiRig.StartAsync();

        using var first = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/cluster/update",
            """{"downAfter":"00:00:12","rebalance":"auto"}"""
        );
        using var second = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/cluster/update",
            """{"heartbeatEvery":"00:00:00.5"}"""
        );

        var shown = await rig.CallAsync(ClusterApi.Get);
        Assert.Equal(
            "heartbeat interval 500 ms, suspected after 3 s, down after 12 s, grace period after a manager restart 15 s",
            shown.Liveness.ToString()
        );
        Assert.Equal((RebalanceMode.Auto, shown.Liveness), (shown.Rebalance, rig.Store.Current.Settings.Liveness));
    }

    [Fact]
    public async Task Concurrently_changed_settings_are_not_overwritten()
    {
        await using var rig = await ApiRig.StartAsync();
        var seen = ("If-Match", await rig.GetETagAsync("/v1/cluster"));

        using var first = await rig.SendAsync(ClusterApi.Update.Bind(new(Strategy: SchedulingStrategy.Epvm)), seen);
        using var second = await rig.SendAsync(ClusterApi.Update.Bind(new(Strategy: SchedulingStrategy.Binpack)), seen);

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.PreconditionFailed), (first.StatusCode, second.StatusCode));
        Assert.Equal(SchedulingStrategy.Epvm, rig.Store.Current.Settings.Scheduling);
    }

    private static Task SetForeignAsync(ApiRig rig, string range) =>
        ChangeNodeAsync(rig, n => n with { ForeignRanges = [range] });

    private static async Task ChangeNodeAsync(ApiRig rig, Func<Node, Node> change) =>
        await rig.Store.UpdateAsync(tx => tx.Put(change(tx.State.FindNode("n1")!)), Ct);
}
