using System.Net;
using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Networks;
using Gantry.Model.Volumes;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>Tests drift between the file and the objects that workers report.</summary>
public sealed class DriftTests
{
    private const string Web = """
        services: {web: {image: web:1, networks: [back], volumes: [data:/data]}}
        networks: {back: {internal: true, driver_opts: {com.docker.network.driver.mtu: "1400"}}}
        volumes: {data: {driver_opts: {type: ext4, o: "password=secret-1"}}}
        """;

    private static readonly VolumeSpec PlainVolume = new("shop_data");
    private static readonly NetworkSpec PlainNetwork = new("shop_back") { Subnet = "10.128.0.0/25" };

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_plan_and_deploy_warns_about_drift_without_failing()
    {
        await using var rig = await CreateRigAsync(PlainNetwork, PlainVolume);

        using var refused = await DeployStrictlyAsync(rig);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, refused.StatusCode);
        var changed = await ApiRig.ReadAsync(
            await rig.DeployAsync("shop", Web),
            ApiJsonContext.Default.StackChangeResponse
        );
        await rig.WaitUntilFinishedAsync();
        var again = await ApiRig.ReadAsync(
            await rig.DeployAsync("shop", Web),
            ApiJsonContext.Default.StackChangeResponse
        );
        var planned = await ApiRig.ReadAsync(
            await rig.DeployAsync("shop", Web, "?dryRun=true"),
            ApiJsonContext.Default.StackChangeResponse
        );

        Assert.Null(again.DeploymentId);
        Assert.All([changed, again, planned], response =>
        {
            Assert.Equal(2, response.Warnings.Count);
            Assert.Matches(
                @"shop_back .* n1 \(internal: false → true; options: \+com.docker.network.driver.mtu\).*'gantry stack rm shop'",
                response.Warnings[0]
            );
            Wording.Check(response.Warnings[0], "network");
            Assert.Matches(
                @"shop_data .* n1 \(options: \+o \+type\).*'gantry stack rm --volumes shop'",
                response.Warnings[1]
            );
            Wording.Check(response.Warnings[1], "volume");
            var (network, volume) = (Assert.Single(response.Plan.Networks), Assert.Single(response.Plan.Volumes));
            Assert.Equal(PlannedChangeType.None, volume.Kind);
            Assert.Contains("n1 (options: +o +type)", volume.Note, StringComparison.Ordinal);
            Wording.Check(volume.Note, "volume note");
            Assert.Contains("n1 (internal:", network.Note, StringComparison.Ordinal);
            Wording.Check(network.Note, "network note");
        });
    }

    [Fact]
    public async Task Reads_show_drift_until_the_resource_is_recreated()
    {
        await using var rig = await CreateRigAsync(PlainNetwork, PlainVolume);
        (await rig.DeployAsync("shop", Web)).Dispose();
        await rig.WaitUntilFinishedAsync();

        var network = await rig.CallAsync(NetworkApi.Get.Bind("shop_back"));
        var volume = Assert.Single((await rig.CallAsync(VolumeApi.List)).Items);

        Assert.Equal("internal: false → true; options: +com.docker.network.driver.mtu", network.Drift["n1"]);
        Assert.Equal("options: +o +type", volume.Drift["n1"]);

        await ReportAsync(
            rig,
            rig.Store.Current.FindNetwork("shop_back")!.Spec with
            {
                Subnet = "10.128.0.0/25",
            },
            rig.Store.Current.FindVolume("shop_data")!.Spec
        );

        Assert.Empty((await rig.CallAsync(NetworkApi.Get.Bind("shop_back"))).Drift);
        Assert.Empty((await rig.CallAsync(VolumeApi.Get.Bind("shop_data"))).Drift);
        Assert.Empty(
            (
                await ApiRig.ReadAsync(await rig.DeployAsync("shop", Web), ApiJsonContext.Default.StackChangeResponse)
            ).Warnings
        );
    }

    [Fact]
    public async Task A_subnet_configured_after_network_creation_is_reported_as_drift()
    {
        await using var rig = await CreateRigAsync(PlainNetwork, PlainVolume);

        var response = await ApiRig.ReadAsync(
            await rig.DeployAsync(
                "shop",
                "services: {web: {image: web:1, networks: [back], tmpfs: /data}}\nnetworks: {back: {ipam: {config: [{subnet: 10.20.0.0/24}]}}}"
            ),
            ApiJsonContext.Default.StackChangeResponse
        );

        Assert.Contains(
            "(subnet: 10.128.0.0/25 → 10.20.0.0/24)",
            Assert.Single(response.Warnings),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_drift_warning_for_a_foreign_volume_suggests_docker_volume_rm()
    {
        await using var rig = await CreateRigAsync(
            PlainNetwork,
            PlainVolume with
            {
                Labels = new Dictionary<string, string> { ["theirs"] = "1" },
            },
            "shop_data"
        );

        var response = await ApiRig.ReadAsync(
            await rig.DeployAsync("shop", Web),
            ApiJsonContext.Default.StackChangeResponse
        );

        Assert.Contains("on n1 (options: +o +type)", response.Warnings[1], StringComparison.Ordinal);
        Assert.Contains("'docker volume rm shop_data' on n1", response.Warnings[1], StringComparison.Ordinal);
    }

    private static async Task<ApiRig> CreateRigAsync(NetworkSpec network, VolumeSpec volume, params string[] foreign)
    {
        var rig = await ApiRig.StartAsync();
        (
            await rig.DeployAsync(
                "shop",
                "services: {web: {image: web:1, networks: [back], volumes: [data:/data]}}\nnetworks: {back: {}}\nvolumes: {data: {}}"
            )
        ).Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        await rig.WaitUntilFinishedAsync();
        await ReportAsync(rig, network, volume, foreign);
        return rig;
    }

    /// <summary>Stores the node's objects as a heartbeat would.</summary>
    private static async Task ReportAsync(
        ApiRig rig,
        NetworkSpec network,
        VolumeSpec volume,
        params string[] foreign
    ) =>
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.FindNode("n1")! with
                    {
                        MadeNetworks = [network],
                        MadeVolumes = [volume],
                        ForeignVolumes = foreign,
                    }
                ),
            Ct
        );

    private static async Task<HttpResponseMessage> DeployStrictlyAsync(ApiRig rig)
    {
        var body = JsonSerializer.Serialize(
            ApiRig.Compose(Web) with
            {
                Strict = true,
            },
            ApiJsonContext.Default.DeployRequest
        );
        return await rig.SendAsync(HttpMethod.Put, "/v1/stacks/shop", body);
    }
}
