using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using Gantry.Host.Streams;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Features.Images;
using Gantry.Model.Nodes;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Features.Images;

/// <summary>Images that only nodes have are copied into the cluster's registry, where a backup finds them.</summary>
public sealed class NodeImageImportTests
{
    private const string Layer = "layer";

    private static readonly string Config = $$$"""{"rootfs":{"diff_ids":["{{{Digest(Layer)}}}"]}}""";
    private static readonly string Manifest = CreateManifest(Config);
    private static readonly string OtherManifest = CreateManifest("{}");
    private static readonly string Index =
        $$"""{"schemaVersion":2,"manifests":[{{Describe("absent")}},{{Describe(Manifest)}}]}""";

    public static TheoryData<string> Ids => [Digest(Config), Digest(Manifest), Digest(Index)];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <param name="id">In the classic store, and in containerd's without and with an index.</param>
    [Theory]
    [MemberData(nameof(Ids))]
    public async Task An_image_is_kept_and_served_by_the_ID_that_its_node_gives_it(string id)
    {
        await using var rig = await StartRigAsync(id);

        Assert.Null(await rig.App.Services.GetRequiredService<NodeImageImporter>().ImportAsync(Ct));

        var state = rig.Store.Current;
        Assert.Equal(["shop"], state.GetManifestUsers()[state.FindRegistryImage(id)!.GetIdentity()]);
        await using var stream = await rig
            .App.Services.GetRequiredService<IManagerClient>()
            .OpenImageStreamAsync(state.Nodes.Single().Id, Ct);
        await stream.WriteMessageAsync(new ImageTransferRequest(id), Ct);
        Assert.Equal(Digest(Config), (await stream.ReadMessageAsync<ImageOffer>(Ct)).Id);
    }

    [Fact]
    public async Task A_node_cannot_store_another_image_under_an_ID()
    {
        await using var rig = await StartRigAsync(Digest(OtherManifest));

        var problem = await rig.App.Services.GetRequiredService<NodeImageImporter>().ImportAsync(Ct);

        Assert.Contains("An image of shop_web is not in the backup.", problem, StringComparison.Ordinal);
        Assert.Null(rig.Store.Current.FindRegistryImage(Digest(OtherManifest)));
    }

    private static async Task<ApiRig> StartRigAsync(string id)
    {
        var rig = await ApiRig.StartAsync();
        var sent = await CreateTransferAsync(id);
        rig.Worker = command =>
            command is NodeCommand.SendImage ? new DuplexStream(new MemoryStream(sent), Stream.Null) : Stream.Null;
        var request = ApiRig.Compose("services: {web: {build: .}}");
        var built = new Dictionary<string, string> { ["web"] = id };
        (await rig.DeployAsync("shop", request with { Bundle = request.Bundle with { BuiltImages = built } }))
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        await rig.Store.UpdateAsync(
            tx => tx.Put(new ImageInventory(tx.State.Nodes.Single().Id, [new NodeImage(id, Layer.Length)])),
            Ct
        );
        return rig;
    }

    /// <summary>Returns what a node sends: its offer, and the archive of <c>docker save</c>.</summary>
    private static async Task<byte[]> CreateTransferAsync(string id)
    {
        var files = ((string[])[Layer, Config, Manifest, OtherManifest, Index]).ToDictionary(GetPath);
        files["manifest.json"] = $$"""[{"Config":"{{GetPath(Config)}}","Layers":["{{GetPath(Layer)}}"]}]""";
        using var sent = new MemoryStream();
        await sent.WriteMessageAsync(new ImageOffer(id, Layer.Length, [Digest(Layer)]), Ct);
        var blocks = new ChunkedStreamWriter(sent);
        await using (var archive = new TarWriter(blocks, TarEntryFormat.Ustar, leaveOpen: true))
        {
            foreach (var (path, content) in files)
            {
                var data = new MemoryStream(Encoding.UTF8.GetBytes(content));
                await archive.WriteEntryAsync(
                    new UstarTarEntry(TarEntryType.RegularFile, path) { DataStream = data },
                    Ct
                );
            }
        }

        await blocks.EndAsync(Ct);
        return sent.ToArray();
    }

    private static string CreateManifest(string config) =>
        $$"""{"schemaVersion":2,"config":{{Describe(config)}},"layers":[{{Describe(Layer)}}]}""";

    private static string Describe(string content) =>
        $$"""{"mediaType":"application/octet-stream","digest":"{{Digest(content)}}","size":{{content.Length}}}""";

    private static string GetPath(string content) => RegistryImageArchive.GetPath(Digest(content));

    private static string Digest(string content) =>
        $"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content)))}";
}
