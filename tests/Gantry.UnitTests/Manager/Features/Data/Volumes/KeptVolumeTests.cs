using Gantry.Client.Routes;
using Gantry.Model.Volumes;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Data.Volumes;

/// <summary>Tests that the volumes of a removed stack are still listed.</summary>
public sealed class KeptVolumeTests
{
    private const string Web = "services: {web: {image: web:1, volumes: [data:/data]}}\nvolumes: {data: {}}";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_volume_whose_stack_is_gone_is_listed_as_kept_until_a_stack_names_it_again()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.FindNode("n1")! with
                    {
                        MadeVolumes = [new VolumeSpec("shop_data") { Stack = "shop" }],
                    }
                ),
            Ct
        );

        var retained = Assert.Single((await rig.CallAsync(VolumeApi.List)).Items);
        Assert.Equal(("shop_data", null, true), (retained.Name, retained.Stack, retained.Kept));
        Assert.Equal(["n1"], retained.Nodes);
        Assert.True((await rig.CallAsync(VolumeApi.Get.Bind("shop_data"))).Kept);

        (await rig.DeployAsync("shop", Web)).Dispose();
        await rig.WhenInServiceAsync("shop", 1);

        var used = Assert.Single((await rig.CallAsync(VolumeApi.List)).Items);
        Assert.Equal(("shop", false), (used.Stack, used.Kept));
    }

    [Fact]
    public async Task A_shared_volume_stays_owned_by_the_stack_that_created_it()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", Web)).Dispose();
        await rig.WhenInServiceAsync("shop", 1);

        (
            await rig.DeployAsync(
                "other",
                "services: {web: {image: web:1, volumes: [data:/data]}}\nvolumes: {data: {external: true, name: shop_data}}"
            )
        ).Dispose();
        await rig.WhenInServiceAsync("other", 1);

        Assert.Equal(
            ("shop", false),
            (rig.Store.Current.FindVolume("shop_data")!.Stack, rig.Store.Current.FindVolume("shop_data")!.Spec.External)
        );
    }
}
