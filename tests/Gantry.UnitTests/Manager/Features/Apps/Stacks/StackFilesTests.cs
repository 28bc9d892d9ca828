using System.Net;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>A stack's file is changed without the folder that it came from, as the web UI does it.</summary>
public sealed class StackFilesTests
{
    private const string Sent = "sha256:1111";
    private const string Compose = "services: {web: {image: 'web:1', command: [echo, '${GREETING}']}}";

    [Fact]
    public async Task A_changed_file_keeps_the_variables_that_the_stack_was_deployed_with()
    {
        await using var rig = await ApiRig.StartAsync();
        var first = ApiRig.Compose(Compose);
        using var deployed = await PutAsync(
            rig,
            first with
            {
                Bundle = first.Bundle with { Variables = new Dictionary<string, string> { ["GREETING"] = "bonjour" } },
            }
        );
        await rig.WhenInServiceAsync("shop", 1);

        var file = Assert.Single((await rig.CallAsync(StackApi.GetFiles.Bind("shop"))).Files);
        Assert.Equal(Compose, file.Content);
        var changed = file with { Content = Compose.Replace("web:1", "web:2", StringComparison.Ordinal) };
        using var again = await PutAsync(
            rig,
            new DeployRequest(new Bundle([changed], [], new Dictionary<string, string>(), [])) { KeepsFiles = true }
        );

        var plan = (await ApiRig.ReadAsync(again, ApiJsonContext.Default.StackChangeResponse)).Plan;
        Assert.Equal(["image: web:1 → web:2"], Assert.Single(plan.Services).Reasons);
        Assert.Equal(["echo", "bonjour"], rig.Store.Current.GetServices("shop").Single().Spec.Container.Command);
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
            rig,
            new DeployRequest(
                new Bundle([new BundleFile("compose.yaml", compose)], files, new Dictionary<string, string>(), [])
                {
                    EnvFile = ".env",
                }
            )
        );
        await rig.WhenInServiceAsync("shop", 1);
        Assert.Equal("web:1", rig.Store.Current.GetServices("shop").Single().Spec.Container.Image);

        var shown = await rig.CallAsync(StackApi.GetFiles.Bind("shop"));
        Assert.Equal(["./site.conf", ".env"], shown.Named.Select(f => f.Path));
        using var again = await PutAsync(
            rig,
            new DeployRequest(
                new Bundle(
                    shown.Files,
                    [new BundleFile("./site.conf", "listen 81"), new BundleFile(".env", "TAG=2")],
                    new Dictionary<string, string>(),
                    []
                )
            )
            {
                KeepsFiles = true,
            }
        );

        var plan = (await ApiRig.ReadAsync(again, ApiJsonContext.Default.StackChangeResponse)).Plan;
        Assert.Equal(["configs: ~shop_site:/site", "image: web:1 → web:2"], Assert.Single(plan.Services).Reasons);
        Assert.Equal(
            [2, 1],
            new[] { SecretKind.Config, SecretKind.Secret }.Select(k =>
                rig.Store.Current.Secrets.Where(x => x.Kind == k).Max(x => x.Version)
            )
        );
    }

    [Fact]
    public async Task A_read_only_user_cannot_get_the_stack_files()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        rig.Rights = AccessLevel.Read;

        using var response = await rig.SendAsync(StackApi.GetFiles.Bind("shop"));

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Theory]
    [InlineData("web: {image: web:1, init: true}", Sent)]
    [InlineData("renamed: {image: web:1}", Sent)]
    [InlineData("web: {image: other:1}", null)]
    public async Task An_image_that_a_client_sent_runs_as_long_as_the_file_names_it(string service, string? expected)
    {
        await using var rig = await WithSentImageAsync();
        rig.Worker = command => ScriptedWorker.ResolveImages(command, $"sha256:{new string('2', 64)}");
        var request = ApiRig.Compose($"services: {{{service}}}");

        // Deploy as the web editor does, then as the CLI does on a machine without the image.
        foreach (
            var next in new[]
            {
                request with
                {
                    KeepsFiles = true,
                },
                request with
                {
                    ResolveImage = ImageTagResolutionMode.Always,
                },
            }
        )
        {
            (await PutAsync(rig, next)).EnsureSuccessStatusCode().Dispose();
            Assert.Equal(expected, GetDeployedSpec(rig).BuiltImage);
        }
    }

    [Fact]
    public async Task Only_the_pull_policy_replaces_an_uploaded_image_by_that_of_a_registry_and_it_does_so_for_good()
    {
        await using var rig = await WithSentImageAsync();
        var digest = $"sha256:{new string('2', 64)}";
        rig.Worker = command => ScriptedWorker.ResolveImages(command, digest);

        var redeploy = await rig.CallAsync(StackApi.Redeploy.Bind("shop"));
        Assert.Equal(Sent, GetDeployedSpec(rig).BuiltImage);
        Assert.Contains(redeploy.Warnings, note => note.Contains("pull_policy: always", StringComparison.Ordinal));

        (await PutAsync(rig, ApiRig.Compose("services: {web: {image: web:1, pull_policy: always}}")))
            .EnsureSuccessStatusCode()
            .Dispose();
        (await PutAsync(rig, ApiRig.Compose("services: {web: {image: web:1}}") with { KeepsFiles = true }))
            .EnsureSuccessStatusCode()
            .Dispose();

        Assert.Equal((null, digest), (GetDeployedSpec(rig).BuiltImage, GetDeployedSpec(rig).ImageDigest));
    }

    private static ContainerSpec GetDeployedSpec(ApiRig rig) =>
        rig
            .Store.Current.FindStackRevision("shop", rig.Store.Current.FindStack("shop")!.Revision)!
            .Services.Single()
            .Container;

    private static async Task<ApiRig> WithSentImageAsync()
    {
        var rig = await ApiRig.StartAsync();
        rig.Rights = AccessLevel.Write;
        await rig.Store.UpdateAsync(
            tx => tx.Put(new ImageInventory(tx.State.FindNode("n1")!.Id, [new NodeImage(Sent, 1)])),
            TestContext.Current.CancellationToken
        );
        var first = ApiRig.Compose("services: {web: {image: web:1}}");
        (
            await PutAsync(
                rig,
                first with
                {
                    Bundle = first.Bundle with { LocalImages = new Dictionary<string, string> { ["web"] = Sent } },
                }
            )
        )
            .EnsureSuccessStatusCode()
            .Dispose();
        return rig;
    }

    private static Task<HttpResponseMessage> PutAsync(ApiRig rig, DeployRequest request) =>
        rig.SendAsync(StackApi.Deploy.Bind("shop", request));
}
