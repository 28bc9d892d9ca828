using System.Net;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>
/// S24 and S25: a deployer does not reach a node through a container that an operator has given access to it.
/// </summary>
public sealed class PrivilegedNeighbourTests
{
    private const string Granted = """
        services:
          agent: {image: a, volumes: ['/srv:/h', 'scripts:/scripts']}
          app: {image: a}
          watcher: {image: a, pid: 'service:app', volumes: ['/srv:/h']}
          plain: {image: a, volumes: ['data:/data']}
        volumes: {scripts: {}, data: {}}
        """;

    [Theory]
    [InlineData(
        "services: {agent: {image: a, profiles: [off]}, mine: {image: a, pid: 'service:agent', depends_on: {agent: {condition: service_started, required: false}}}}",
        false
    )]
    [InlineData("services: {agent: {image: b}, mine: {image: a, pid: 'service:agent'}}", false)]
    [InlineData("services: {app: {image: mine}}", false)]
    [InlineData("services: {mine: {image: a, volumes: ['scripts:/s']}}\nvolumes: {scripts: {}}", false)]
    [InlineData(
        "services: {mine: {image: a, volumes: ['data:/d']}, plain: {image: a}, beside: {image: a, pid: 'service:plain'}}\nvolumes: {data: {}}",
        true
    )]
    public async Task A_file_may_omit_a_privileged_service_but_not_gain_access_to_it(string compose, bool isAllowed)
    {
        await using var rig = await CreatePrivilegedRigAsync();

        using var response = await rig.DeployAsync("shop", compose, "?dryRun=true");

        Assert.Equal(isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden, response.StatusCode);
    }

    // These are not WebSocket requests, so 400 means that the policy allowed them.
    [Theory]
    [InlineData("/v1/tasks/shop_app.1/exec", HttpStatusCode.Forbidden)]
    [InlineData("/v1/tasks/shop_plain.1/exec", HttpStatusCode.BadRequest)]
    [InlineData("/v1/volumes/shop_scripts/restore", HttpStatusCode.Forbidden)]
    [InlineData("/v1/volumes/shop_data/restore", HttpStatusCode.BadRequest)]
    public async Task Exec_and_volume_restore_give_no_access_to_a_privileged_service(
        string path,
        HttpStatusCode expected
    )
    {
        await using var rig = await CreatePrivilegedRigAsync();

        using var response = await rig.SendAsync(HttpMethod.Get, path);

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task A_volume_must_stay_plain_while_a_service_that_has_left_the_file_mounts_it()
    {
        await using var rig = await ApiRig.StartAsync();
        rig.Rights = AccessLevel.Write;
        foreach (
            var compose in (string[])
                ["services: {first: {image: a, volumes: ['v:/v']}}\nvolumes: {v: {}}", "services: {second: {image: a}}"]
        )
        {
            (await rig.DeployAsync("shop", compose)).EnsureSuccessStatusCode().Dispose();
            await rig.WaitUntilFinishedAsync();
        }

        Assert.Equal(["shop_v"], rig.Store.Current.FindStack("shop")?.PlainVolumes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_is_instructed_to_check_a_volume_that_a_deployer_reads(bool isDeployer)
    {
        await using var rig = await CreatePrivilegedRigAsync();
        rig.Rights = isDeployer ? AccessLevel.Write : AccessLevel.Operate;
        await rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.FindNode("n1")! with { MadeVolumes = [new("shop_data")] }),
            TestContext.Current.CancellationToken
        );
        bool? mustBePlain = null;
        rig.Worker = request =>
        {
            mustBePlain = ((NodeCommand.SendVolumes)request).MustBePlain;
            return new MemoryStream();
        };

        (await rig.SendAsync(VolumeApi.BackUp.Bind("shop_data"))).Dispose();

        Assert.Equal(isDeployer, mustBePlain);
    }

    private static async Task<ApiRig> CreatePrivilegedRigAsync()
    {
        var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", Granted)).EnsureSuccessStatusCode().Dispose();
        await rig.WhenInServiceAsync("shop", 4);
        await rig.WaitUntilFinishedAsync();
        rig.Rights = AccessLevel.Write;
        return rig;
    }
}
