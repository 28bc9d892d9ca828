using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Data.Backups;

public sealed class VolumeBackupSourceTests
{
    [Fact]
    public async Task The_backup_of_a_global_service_is_incomplete_without_the_copy_on_a_drained_node()
    {
        await using var rig = await ApiRig.StartAsync();
        (
            await rig.DeployAsync(
                "shop",
                "services: {db: {image: db:1, volumes: ['data:/d'], deploy: {mode: global}}}\nvolumes: {data: }"
            )
        ).Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        var tx = rig.Store.Begin();
        var service = tx.State.Services.Single();
        Assert.Null(FindProblem());

        var drained = tx.State.Nodes.Single() with { Id = NodeId.Parse("bbbbbbbbbbbbbbbb"), Name = "n2" };
        tx.Put(drained);
        tx.Put(tx.State.Volumes.Single().AddHome(drained.Id, VolumeHomeState.Confirmed, []));

        Assert.Contains("shop_data/n2", FindProblem(), StringComparison.Ordinal);

        string? FindProblem() =>
            VolumeBackupSource.FindProblem(
                service,
                VolumeBackupSource.FindAll(tx.State, service, new VolumeBackupPolicy("@daily"))
            );
    }
}
