using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Features.Delivery.Images;

public sealed class ImagePruneTests
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task A_prune_names_each_image_with_its_node_and_is_an_event_unless_it_is_a_dry_run(
        bool isDryRun,
        int events
    )
    {
        await using var rig = await ApiRig.StartAsync();
        NodeCommand? sent = null;
        rig.Worker = request =>
        {
            sent = request;
            return new PrunedImage[] { new("web:1", 7) };
        };

        using var response = await rig.SendAsync(
            HttpMethod.Post,
            $"/v1/images/prune?dryRun={(isDryRun ? "true" : "false")}"
        );

        var pruned = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ImagePruneResponse);
        Assert.Equal([new PrunedImage("web:1", 7) { Node = "n1" }], pruned.Items);
        Assert.Equal(new NodeCommand.PruneImages(isDryRun), sent);
        var all = await rig.Store.ReadEventsAsync(new(default, 100), TestContext.Current.CancellationToken);
        Assert.Equal(events, all.Count(e => e.Event.Type == EventType.ImagePruned));
    }
}
