using System.Net;
using System.Text.Json;
using Gantry.Manager.Control;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;

namespace Gantry.Tests.Manager.Api;

/// <summary>A stack's file is changed without the folder that it came from, as the web UI does it.</summary>
public sealed class StackFilesTests
{
    private const string Compose = "services: {web: {image: 'web:1', command: [echo, '${GREETING}']}}";

    [Fact]
    public async Task A_changed_file_keeps_the_variables_that_the_stack_was_deployed_with()
    {
        await using var rig = await ApiRig.StartAsync();
        var first = ApiRig.Compose(Compose);
        using var deployed = await PutAsync(rig, first with { Bundle = first.Bundle with { Variables = new Dictionary<string, string> { ["GREETING"] = "bonjour" } } });
        await rig.WhenInServiceAsync("shop", 1);

        var file = Assert.Single((await rig.GetAsync("/v1/stacks/shop/files", ApiJsonContext.Default.StackFiles)).Files);
        Assert.Equal(Compose, file.Content);
        var changed = file with { Content = Compose.Replace("web:1", "web:2", StringComparison.Ordinal) };
        using var again = await PutAsync(rig, new DeployRequest(new Bundle([changed], [], new Dictionary<string, string>(), [])) { KeepsFiles = true });

        var plan = (await ApiRig.ReadAsync(again, ApiJsonContext.Default.StackChangeResponse)).Plan;
        Assert.Equal(["image: web:1 → web:2"], Assert.Single(plan.Services).Reasons);
        Assert.Equal(["echo", "bonjour"], rig.Store.Current.ServicesOf("shop").Single().Spec.Container.Command);
    }

    [Fact]
    public async Task Files_that_the_compose_file_names_can_be_changed_but_a_secret_is_not_shown()
    {
        const string compose = """
            services: {web: {image: 'web:${TAG}', configs: [site], secrets: [key]}}
            configs: {site: {file: ./site.conf}}
            secrets: {key: {file: ./key.txt}}
            """;
        await using var rig = await ApiRig.StartAsync();
        BundleFile[] files = [new("./site.conf", "listen 80"), new("./key.txt", "s3cret"), new(".env", "TAG=1")];
        using var deployed = await PutAsync(
            rig, new DeployRequest(new Bundle([new BundleFile("compose.yaml", compose)], files, new Dictionary<string, string>(), []) { EnvFile = ".env" }));
        await rig.WhenInServiceAsync("shop", 1);
        Assert.Equal("web:1", rig.Store.Current.ServicesOf("shop").Single().Spec.Container.Image);

        var shown = await rig.GetAsync("/v1/stacks/shop/files", ApiJsonContext.Default.StackFiles);
        Assert.Equal(["./site.conf", ".env"], shown.Named.Select(f => f.Path));
        using var again = await PutAsync(rig, new DeployRequest(new Bundle(shown.Files, [new BundleFile("./site.conf", "listen 81"), new BundleFile(".env", "TAG=2")], new Dictionary<string, string>(), [])) { KeepsFiles = true });

        var plan = (await ApiRig.ReadAsync(again, ApiJsonContext.Default.StackChangeResponse)).Plan;
        Assert.Equal(["configs: ~shop_site:/site", "image: web:1 → web:2"], Assert.Single(plan.Services).Reasons);
        Assert.Equal([2, 1], new[] { SecretKind.Config, SecretKind.Secret }.Select(k => rig.Store.Current.Secrets.Where(x => x.Kind == k).Max(x => x.Version)));
    }

    [Fact]
    public async Task Whoever_may_only_look_does_not_get_the_files()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployedAsync();
        rig.Rights = AccessLevel.Read;

        using var answer = await rig.SendAsync(HttpMethod.Get, "/v1/stacks/shop/files");

        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
    }

    [Theory]
    [InlineData("web:1", "sha256:1111")]
    [InlineData("other:1", null)]
    public async Task An_image_that_a_client_sent_runs_as_long_as_the_file_names_it(string image, string? expected)
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(tx => tx.Put(new ImageInventory(tx.State.FindNode("n1")!.Id, [new NodeImage("sha256:1111", 1)])), TestContext.Current.CancellationToken);
        var first = ApiRig.Compose("services: {web: {image: web:1}}");
        (await PutAsync(rig, first with { Bundle = first.Bundle with { LocalImages = new Dictionary<string, string> { ["web"] = "sha256:1111" } } })).EnsureSuccessStatusCode().Dispose();

        // The editor, and then a command on a machine without the image.
        foreach (var request in new[]
        {
            ApiRig.Compose($"services: {{web: {{image: '{image}', init: true}}}}") with { KeepsFiles = true },
            ApiRig.Compose($"services: {{web: {{image: '{image}'}}}}") with { ResolveImage = ImageTagResolutionMode.Always },
        })
        {
            (await PutAsync(rig, request)).EnsureSuccessStatusCode().Dispose();
            var state = rig.Store.Current;
            Assert.Equal(expected, state.FindStackRevision("shop", state.FindStack("shop")!.Revision)!.Services.Single().Container.BuiltImage);
        }
    }

    private static Task<HttpResponseMessage> PutAsync(ApiRig rig, DeployRequest request) =>
        rig.SendAsync(HttpMethod.Put, "/v1/stacks/shop", JsonSerializer.Serialize(request, ApiJsonContext.Default.DeployRequest));
}
