using System.Net;
using Gantry.Host.Streams;
using Gantry.Testing.Docker;
using Gantry.Wire;
using Gantry.Worker.Docker;

namespace Gantry.EngineTests.Docker;

public sealed class DockerImageApiTests(LocalEngine local) : IAsyncDisposable
{
    private readonly EngineScope _scope = local.NewScope();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private DockerImageApi Images => local.Engine.Images;

    [Fact]
    public async Task An_imported_image_runs()
    {
        var repository = _scope.Name("image");
        await using (var tar = await BusyboxTar.CreateAsync(Ct))
            await Images.ImportAsync(tar, repository, "v1", ["CMD [\"echo\", \"hello\"]", "ENV COLOR=blue"], Ct);

        try
        {
            var image = await Images.InspectAsync($"{repository}:v1", Ct);
            var id = await _scope.RunAsync("run", _scope.Shell("") with { Image = $"{repository}:v1", Cmd = null }, Ct);
            await local.Engine.Containers.WaitAsync(id, Ct);

            Assert.Equal(
                "hello\n",
                await local.Engine.Containers.ReadLogsAsync(id, new ContainerLogQuery(), Ct).ReadTextAsync(Ct)
            );
            Assert.Equal([$"{repository}:v1"], image.RepoTags);
            Assert.Equal(local.HasContainerdStore ? [$"{repository}@{image.Id}"] : [], image.RepoDigests);
            Assert.Contains("COLOR=blue", image.Config?.Env ?? []);
            Assert.Equal("linux", image.Os);

            var used = await Assert.ThrowsAsync<EngineException>(() =>
                Images.RemoveAsync($"{repository}:v1", force: false, Ct)
            );
            Assert.True(used.IsConflict, used.Message);
            await local.Engine.Containers.RemoveAsync(id, force: true, volumes: true, Ct);
        }
        finally
        {
            await Images.RemoveAsync($"{repository}:v1", force: true, CancellationToken.None);
        }
    }

    /// <summary>
    /// Engines before 25, and those with containerd's store, name the layers in an archive after something else: all
    /// are sent.
    /// </summary>
    [Fact]
    public async Task Another_node_is_sent_only_the_layers_that_it_lacks()
    {
        var transfers = new ImageTransferClient(
            local.Engine,
            _ => throw new InvalidOperationException("Nothing is asked for."),
            Path.GetTempPath(),
            TimeProvider.System
        );
        var image = await Images.InspectAsync(LocalEngine.Busybox, Ct);

        // Offer an unknown image that is based on a local one.
        var (sender, receiver) = DuplexStream.CreatePair();
        var receiving = transfers.ReceiveAsync(
            receiver,
            new ImageOffer($"sha256:{new string('1', 64)}", 1, [.. image.RootFS!.Layers!, "sha256:2"]),
            name: null,
            takesName: false,
            _ => { },
            Ct
        );
        var known = (await sender.ReadMessageAsync<ImageOfferResponse>(Ct)).KnownLayers;
        await sender.DisposeAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => receiving);
        Assert.Equal(image.RootFS.Layers!.Count, known);

        var (whole, rest) = (await BytesAsync(0), await BytesAsync(known));
        Assert.Equal(local.NamesLayersByDigest, rest < whole / 10);

        async Task<long> BytesAsync(int knownLayers)
        {
            var (from, to) = DuplexStream.CreatePair();
            var sending = transfers.SendAsync(image.Id, from, Ct);
            await to.ReadMessageAsync<ImageOffer>(Ct);
            await to.WriteMessageAsync(new ImageOfferResponse(knownLayers), Ct);
            var archive = new ChunkedStreamReader(to);
            var (buffer, total) = (new byte[1 << 16], 0L);
            while (await archive.ReadAsync(buffer, Ct) is > 0 and var read)
                total += read;
            await sending;
            return total;
        }
    }

    [Fact]
    public async Task A_tag_is_listed_and_can_be_removed_individually()
    {
        var repository = _scope.Name("tag");

        await Images.TagAsync(LocalEngine.Busybox, repository, "v2", Ct);
        var tagged = await Images.ListAsync(EngineObjectFilter.None.With("reference", $"{repository}:v2"), Ct);
        await Images.RemoveAsync($"{repository}:v2", force: false, Ct);

        Assert.Contains($"{repository}:v2", Assert.Single(tagged).RepoTags);
        Assert.Empty(await Images.ListAsync(EngineObjectFilter.None.With("reference", $"{repository}:v2"), Ct));
        Assert.NotEmpty((await Images.InspectAsync(LocalEngine.Busybox, Ct)).Id);
    }

    /// <summary>S31: no request is sent to these addresses.</summary>
    [Theory]
    [InlineData("169.254.1.1/app:1")]
    [InlineData("169.254.1.1:5000/app")]
    [InlineData("[fe80::1]:5000/app")]
    [InlineData("2851995905:5000/app")]
    [InlineData("0xa9fe0101:5000/app")]
    [InlineData("[::ffff:169.254.1.1]:5000/app")]
    public async Task A_link_local_address_is_refused_as_a_registry(string image)
    {
        var pulled = await Assert.ThrowsAsync<EngineException>(async () =>
            await Images.PullAsync(image, platform: null, login: null, Ct).ToListAsync(Ct)
        );
        var exception = await Assert.ThrowsAsync<EngineException>(() =>
            Images.InspectInRegistryAsync(image, login: null, Ct)
        );

        Assert.All([pulled, exception], rejected =>
            Assert.Contains("link-local", rejected.Message, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_not_found_error_names_the_missing_image()
    {
        var e = await Assert.ThrowsAsync<EngineException>(() => Images.InspectAsync("no-such/image:v9", Ct));

        Assert.Equal(HttpStatusCode.NotFound, e.Status);
        Assert.Equal("inspect image", e.Call.Operation);
        Assert.Equal("no-such/image:v9", e.Call.Target);
        Assert.Contains("No such image: no-such/image:v9", e.Message);
    }

    [Fact]
    public async Task A_pull_from_an_unreachable_registry_reports_the_cause()
    {
        var e = await Assert.ThrowsAsync<EngineException>(() => PullAsync("127.0.0.1:1/team/app:v1", login: null));

        Assert.Equal(EngineFailureReason.Refused, e.Failure);
        Assert.Contains("pull image '127.0.0.1:1/team/app:v1'", e.Message);
        Assert.Contains("connection refused", e.Message);
    }

    [Fact]
    public async Task An_invalid_image_name_is_refused()
    {
        var e = await Assert.ThrowsAsync<EngineException>(() => PullAsync("Not//A:Name", login: null));

        Assert.Equal(HttpStatusCode.BadRequest, e.Status);
        Assert.Contains("invalid reference format", e.Reason);
    }

    [Fact]
    public async Task A_login_to_an_unreachable_registry_fails_without_revealing_the_password()
    {
        var login = new EngineRegistryAuth("127.0.0.1:1", "anna", "hunter2");

        var e = await Assert.ThrowsAsync<EngineException>(() => local.Engine.CheckLoginAsync(login, Ct));

        Assert.Equal(EngineFailureReason.Refused, e.Failure);
        Assert.DoesNotContain("hunter2", e.ToString());
        Assert.DoesNotContain("hunter2", login.ToString());
    }

    [Fact]
    public async Task Loading_an_archive_imports_its_image_but_not_its_tags()
    {
        var repository = _scope.Name("image");
        await using (var tar = await BusyboxTar.CreateAsync(Ct))
            await Images.ImportAsync(tar, repository, "v1", [$"ENV OF={repository}"], Ct);
        var id = (await Images.InspectAsync($"{repository}:v1", Ct)).Id;
        using var archive = new MemoryStream();
        await using (var saved = await Images.SaveAsync($"{repository}:v1", Ct))
            await saved.CopyToAsync(archive, Ct);
        await Images.RemoveAsync($"{repository}:v1", force: false, Ct);
        archive.Position = 0;

        var loaded = await Images.InspectAsync(await Images.LoadAsync(archive, Ct), Ct);
        await Images.RemoveAsync(loaded.Id, force: true, Ct);

        Assert.Equal(id, loaded.Id);
        Assert.Empty(loaded.RepoTags);
    }

    [Fact]
    public async Task An_invalid_archive_is_refused()
    {
        using var text = new MemoryStream([.. Enumerable.Repeat((byte)'x', 2000)]);

        var rejected = await Assert.ThrowsAsync<EngineException>(() => Images.LoadAsync(text, Ct));

        Assert.Equal(EngineFailureReason.Refused, rejected.Failure);
    }

    public ValueTask DisposeAsync() => _scope.DisposeAsync();

    private async Task PullAsync(string image, EngineRegistryAuth? login)
    {
        await foreach (var _ in Images.PullAsync(image, platform: null, login, Ct)) { }
    }
}
