using System.Net;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Features.Data.Volumes;

/// <summary>Which node a volume's content goes to or comes from, and what is refused.</summary>
public sealed class VolumeRouteTests
{
    private const string Web = "services: {web: {image: web:1, volumes: [data:/data]}}\nvolumes: {data: {}}";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_volume_in_use_is_neither_removed_nor_overwritten()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", Web)).Dispose();
        await rig.WhenInServiceAsync("shop", 1);

        using var removal = await rig.SendAsync(VolumeApi.Remove.Bind("shop_data"));

        Assert.Equal(HttpStatusCode.UnprocessableEntity, removal.StatusCode);
        Assert.Contains(
            "shop_web",
            (await ApiRig.ReadAsync(removal, ApiJsonContext.Default.ApiProblem)).Detail,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "'gantry service scale shop_web=0'",
            VolumeLocator.FindRestoreObstacle(
                rig.Store.Current,
                "shop_data",
                rig.Store.Current.FindNode("n1")!,
                isForced: false
            ),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_copy_that_is_newer_than_a_restored_store_is_neither_called_stale_nor_removed()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", Web)).Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        var other = rig.Store.Current.FindNode("n1")! with
        {
            Id = NodeId.Parse("bbbbbbbbbbbbbbbb"),
            Name = "n2",
            Index = 1,
            MadeVolumes = [new VolumeSpec("shop_data")],
            VolumeCopies = [new VolumeCopy("shop_data", 9, VolumeCopyState.Current)],
        };
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.Put(other);
                tx.Put(tx.State.FindVolume("shop_data")!.MarkStale(other.Id));
            },
            Ct
        );

        using var shown = await rig.SendAsync(VolumeApi.Get.Bind("shop_data"));
        using var removal = await rig.SendAsync(VolumeApi.Remove.Bind("shop_data").WithQuery("node", "n2").AsDryRun());

        Assert.Empty((await ApiRig.ReadAsync(shown, ApiJsonContext.Default.VolumeItem)).StaleNodes);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, removal.StatusCode);
    }

    [Fact]
    public async Task A_removed_volume_is_forgotten_when_its_node_has_removed_it()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.FindNode("n1")! with { MadeVolumes = [new VolumeSpec("old_data")] }),
            Ct
        );
        var problem = "Containers still use the volume: db (exited).";
        rig.Worker = command => new NodeCommandResponse
        {
            Problem = command is NodeCommand.RemoveVolume ? problem : "no",
        };

        using var rejected = await rig.SendAsync(VolumeApi.Remove.Bind("old_data"));
        problem = null;
        using var removed = await rig.SendAsync(VolumeApi.Remove.Bind("old_data"));
        using var again = await rig.SendAsync(VolumeApi.Remove.Bind("old_data"));

        Assert.Equal(
            (HttpStatusCode.UnprocessableEntity, HttpStatusCode.OK, HttpStatusCode.NotFound),
            (rejected.StatusCode, removed.StatusCode, again.StatusCode)
        );
        Assert.Equal(["n1"], (await ApiRig.ReadAsync(removed, ApiJsonContext.Default.VolumeItem)).Nodes);
    }

    [Fact]
    public async Task With_several_volumes_of_one_name_the_node_must_be_given()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx =>
            {
                var first = tx.State.FindNode("n1")! with { MadeVolumes = [new VolumeSpec("old_data")] };
                tx.Put(first);
                tx.Put(
                    first with
                    {
                        Id = NodeId.Parse("bbbbbbbbbbbbbbbb"),
                        Name = "n2",
                        Index = 1,
                        State = NodeState.Down,
                    }
                );
            },
            Ct
        );

        using var ambiguous = await rig.SendAsync(VolumeApi.BackUp.Bind("old_data"));
        using var away = await rig.SendAsync(VolumeApi.BackUp.Bind("old_data").WithQuery("node", "n2"));
        using var unknown = await rig.SendAsync(VolumeApi.BackUp.Bind("none"));

        Assert.Equal(
            (HttpStatusCode.Conflict, HttpStatusCode.ServiceUnavailable, HttpStatusCode.NotFound),
            (ambiguous.StatusCode, away.StatusCode, unknown.StatusCode)
        );
    }

    [Fact]
    public async Task A_service_is_placed_on_the_node_that_already_has_its_volume()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.FindNode("n1")! with { MadeVolumes = [new VolumeSpec("shop_data")] }),
            Ct
        );

        (
            await rig.DeployAsync(
                "shop",
                Web.Replace("image: web:1", "image: web:1, deploy: {replicas: 0}", StringComparison.Ordinal)
            )
        ).Dispose();
        await rig.WaitUntilAsync(state => state.FindVolume("shop_data") is not null);

        Assert.Equal([rig.Store.Current.FindNode("n1")!.Id], rig.Store.Current.FindVolume("shop_data")!.Nodes);
    }
}
