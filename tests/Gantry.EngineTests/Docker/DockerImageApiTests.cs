using System.Net;
using Gantry.Testing.Docker;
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
    public async Task An_invalid_archive_is_refused()
    {
        using var text = new MemoryStream([.. Enumerable.Repeat((byte)'x', 2000)]);

        var rejected = await Assert.ThrowsAsync<EngineException>(() => Images.LoadAsync(text.CopyToAsync, Ct));

        Assert.Equal(EngineFailureReason.Refused, rejected.Failure);
    }

    public ValueTask DisposeAsync() => _scope.DisposeAsync();

    private async Task PullAsync(string image, EngineRegistryAuth? login)
    {
        await foreach (var _ in Images.PullAsync(image, platform: null, login, Ct)) { }
    }
}
