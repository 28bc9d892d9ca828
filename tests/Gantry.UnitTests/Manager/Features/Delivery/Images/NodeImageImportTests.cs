using Gantry.Host.Streams;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Model.Nodes;
using Gantry.Testing.Docker;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;
using Gantry.Wire.Images;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Features.Delivery.Images;

/// <summary>Images that only nodes have are copied into the cluster's registry, where a backup finds them.</summary>
public sealed class NodeImageImportTests
{
    private static readonly ImageParts Image = TestImage.Create([
        [1, 2, 3],
    ]);
    private static readonly string EngineId = $"sha256:{new string('1', 64)}";

    public static TheoryData<string> Ids => [Image.ContentId, Image.ConfigDigest, EngineId];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <param name="id">That of its content, that in the classic store, and one in containerd's.</param>
    [Theory]
    [MemberData(nameof(Ids))]
    public async Task An_image_is_kept_and_served_by_the_ID_that_its_service_has(string id)
    {
        await using var rig = await StartRigAsync(id, content: Image.ContentId);

        Assert.Null(await rig.App.Services.GetRequiredService<NodeImageImporter>().ImportAsync(Ct));

        var state = rig.Store.Current;
        Assert.Equal(["shop"], state.GetManifestUsers()[state.FindRegistryImage(id)!.GetIdentity()]);
        await using var stream = await rig
            .App.Services.GetRequiredService<IManagerClient>()
            .OpenImageStreamAsync(state.Nodes.Single().Id, Ct);
        await stream.WriteMessageAsync(new ImageTransferRequest(id), Ct);
        Assert.Equal(Image.ContentId, (await stream.ReadMessageAsync<ImageOffer>(Ct)).Id);
    }

    [Fact]
    public async Task A_node_cannot_store_another_image_under_an_ID()
    {
        await using var rig = await StartRigAsync(
            EngineId,
            content: TestImage
                .Create([
                    [4],
                ])
                .ContentId
        );

        var problem = await rig.App.Services.GetRequiredService<NodeImageImporter>().ImportAsync(Ct);

        Assert.Contains("An image of shop_web is not in the backup.", problem, StringComparison.Ordinal);
        Assert.Null(rig.Store.Current.FindRegistryImage(EngineId));
    }

    /// <param name="content">What the node that ran the service first has reported.</param>
    private static async Task<ApiRig> StartRigAsync(string id, string content)
    {
        var rig = await ApiRig.StartAsync();
        rig.Worker = command => command is NodeCommand.SendImage ? OpenTransfer() : Stream.Null;
        var request = ApiRig.Compose("services: {web: {build: .}}");
        var built = new Dictionary<string, string> { ["web"] = id };
        (await rig.DeployAsync("shop", request with { Bundle = request.Bundle with { BuiltImages = built } }))
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.Put(new ImageInventory(tx.State.Nodes.Single().Id, [new NodeImage(id, 3)]));
                tx.Put(tx.State.GetRevisions(tx.State.Services.Single().Id).Single() with { ImageContent = content });
            },
            Ct
        );
        return rig;
    }

    private static Stream OpenTransfer()
    {
        var (node, manager) = DuplexStream.CreatePair();
        _ = new ImageSender(node).SendAsync(Image.ToOffer(), _ => Task.FromResult(Image), Ct);
        return manager;
    }
}
