using System.Net;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

public sealed class RelativeMountTests
{
    private const string Site = "services: {web: {image: a, volumes: ['./site:/site:ro']}}";

    [Theory]
    [InlineData("'./site:/site:rslave'", "", true)]
    [InlineData("'./{{.Task.Slot}}:/site'", "?dryRun=true", true)]
    [InlineData("'~/site:/site'", "", true)]
    [InlineData("'/srv/site:/site'", "", false)]
    public async Task Plan_and_deploy_warn_that_a_path_of_the_client_is_not_copied(
        string mount,
        string query,
        bool warns
    )
    {
        await using var rig = await ApiRig.StartAsync();
        var request = ApiRig.Compose($"services: {{web: {{image: a, volumes: [{mount}]}}}}");
        var bundle = request.Bundle with { Variables = new Dictionary<string, string> { ["HOME"] = "/home/ann" } };

        using var response = await rig.DeployAsync("shop", request with { Bundle = bundle }, query);

        var text = await response
            .EnsureSuccessStatusCode()
            .Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Equal(warns, text.Contains("is not copied to the nodes", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_stack_cannot_mount_a_chunk_that_was_uploaded_for_another()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.SendAsync(HttpMethod.Post, "/v1/stacks/shop/chunks", """{"chunks":["AQ=="]}""")).Dispose();
        var file = new ProjectFile { Chunks = [ProjectFile.ComputeDigest([1])] };

        Assert.True(await TryDeployAsync(rig, "shop", file));
        Assert.False(await TryDeployAsync(rig, "blog", file));
    }

    [Theory]
    [InlineData("file", true)]
    [InlineData("../file", false)]
    [InlineData("/file", false)]
    [InlineData("link/file", false)]
    [InlineData("link", false)]
    public async Task The_manager_accepts_only_files_that_stay_in_their_tree(string path, bool isAccepted)
    {
        await using var rig = await ApiRig.StartAsync();

        Assert.Equal(
            isAccepted,
            await TryDeployAsync(
                rig,
                "shop",
                new() { IsFolder = true },
                new("link") { LinkTarget = "other" },
                new(path)
            )
        );
    }

    [Fact]
    public async Task The_source_of_a_mount_cannot_be_a_link()
    {
        await using var rig = await ApiRig.StartAsync();

        Assert.False(await TryDeployAsync(rig, "shop", new ProjectFile { LinkTarget = "other" }));
    }

    [Fact]
    public async Task The_editor_of_the_web_UI_keeps_the_files_that_it_does_not_send()
    {
        await using var rig = await ApiRig.StartAsync();
        await TryDeployAsync(rig, "shop", new ProjectFile());
        var edited = ApiRig.Compose(Site.Replace("image: a", "image: b", StringComparison.Ordinal));

        Assert.False(await TryDeployAsync(rig, "shop", edited));
        Assert.True(await TryDeployAsync(rig, "shop", edited with { KeepsFiles = true }));

        var mounts = rig
            .Store.Current.GetRevisions("shop")
            .Select(revision => revision.Services[0].Container.Mounts[0])
            .ToList();
        Assert.Equal(mounts[0].Tree, mounts[1].Tree);
    }

    private static Task<bool> TryDeployAsync(ApiRig rig, string stack, params ProjectFile[] files) =>
        TryDeployAsync(rig, stack, ApiRig.Compose(Site) with { Sources = [new("./site", new ProjectTree(files))] });

    private static async Task<bool> TryDeployAsync(ApiRig rig, string stack, DeployRequest request)
    {
        using var response = await rig.SendAsync(StackApi.Deploy.Bind(stack, request));
        Assert.NotEqual(HttpStatusCode.InternalServerError, response.StatusCode);
        return response.IsSuccessStatusCode;
    }
}
