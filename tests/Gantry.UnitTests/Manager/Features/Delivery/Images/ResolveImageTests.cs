using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Features.Delivery.Images;

/// <summary>Tests deploys that resolve image tags at a registry through a worker.</summary>
public sealed class ResolveImageTests
{
    private const string Compose = "services: {web: {image: 'r.example/web:1'}, job: {image: 'web:1'}}";
    private const string One = "sha256:1111111111111111111111";

    private readonly ConcurrentBag<NodeCommand.ResolveImage> _requested = [];

    [Fact]
    public async Task Each_tag_is_resolved_once_with_the_request_login_or_else_the_cluster_login()
    {
        await using var rig = await StartAsync(One);
        foreach (var host in (string[])["docker.io", "r.example"])
            await rig.CallAsync(RegistryLoginApi.Put.Bind(host, new("stored", "p")));
        _requested.Clear();
        var duplicate = Compose.Replace(
            "}}",
            "}, again: {image: 'web:1'}, fixed: {image: 'web@sha256:77'}}",
            StringComparison.Ordinal
        );
        var request = ApiRig.Compose(duplicate) with { ResolveImage = ImageTagResolutionMode.Always };

        using var response = await PutAsync(
            rig,
            request with
            {
                Bundle = request.Bundle with { RegistryLogins = [new RegistryLogin("r.example", "sent", "p")] },
            }
        );

        await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse);
        Assert.Equal(
            [("r.example/web:1", "sent"), ("web:1", "stored")],
            _requested.Select(r => (r.Image, r.Login?.Username)).OrderBy(r => r.Image)
        );
    }

    [Fact]
    public async Task The_plan_matches_the_deploy()
    {
        await using var rig = await StartAsync(One);
        (await PutAsync(rig, ApiRig.Compose(Compose))).Dispose();
        await WhenDoneAsync(rig);

        using var dry = await PutAsync(rig, Always, "?dryRun=true");
        var planned = await ApiRig.ReadAsync(dry, ApiJsonContext.Default.StackChangeResponse);
        using var real = await PutAsync(rig, Always);
        var done = await ApiRig.ReadAsync(real, ApiJsonContext.Default.StackChangeResponse);
        await WhenDoneAsync(rig);
        using var again = await PutAsync(rig, Always);

        Assert.Equal(Format(planned.Plan), Format(done.Plan));
        Assert.Equal(
            [
                (PlannedChangeType.Replace, "image web:1 now resolves to sha256:111111111111… in its registry"),
                (
                    PlannedChangeType.Replace,
                    "image r.example/web:1 now resolves to sha256:111111111111… in its registry"
                ),
            ],
            done.Plan.Services.Select(s => (s.Kind, Assert.Single(s.Reasons)))
        );
        Assert.True((await ApiRig.ReadAsync(again, ApiJsonContext.Default.StackChangeResponse)).Plan.IsEmpty);
        Assert.Equal([$"r.example/web@{One}", $"web@{One}"], await IdentitiesAsync(rig));
    }

    [Fact]
    public async Task A_deploy_that_gets_no_answer_from_a_registry_fails()
    {
        await using var rig = await StartAsync(new NodeCommandResponse { Problem = "Connection refused." });

        using var response = await PutAsync(rig, Always);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        Assert.Contains(
            "Connection refused.",
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
        Assert.Null(rig.Store.Current.FindStack("shop"));
    }

    [Theory]
    [InlineData("", "n1 is unreachable")]
    [InlineData("000000057B", "n1 is unreachable")]
    [InlineData("000000017B", "n1 sent an invalid response")]
    public async Task A_missing_truncated_or_invalid_response_fails_the_deploy(string hex, string reason) =>
        Assert.Contains(reason, await RefuseAsync(hex), StringComparison.Ordinal);

    [Theory]
    [InlineData(ImageTagResolutionMode.Changed)]
    [InlineData(ImageTagResolutionMode.Never)]
    public async Task No_lookup_is_made_unless_resolution_is_requested(ImageTagResolutionMode resolve)
    {
        await using var rig = await StartAsync(One);

        using var response = await PutAsync(rig, Always with { ResolveImage = resolve });

        Assert.Empty((await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse)).Warnings);
        Assert.Empty(_requested);
    }

    [Fact]
    public async Task Only_images_with_pull_policy_always_are_resolved_on_every_deploy()
    {
        await using var rig = await StartAsync(One);
        var request = ApiRig.Compose("services: {web: {image: 'web:1', pull_policy: always}, job: {image: 'web:1'}}");
        (await PutAsync(rig, request)).Dispose();
        await WhenDoneAsync(rig);
        using var again = await PutAsync(rig, request);
        Assert.True((await ApiRig.ReadAsync(again, ApiJsonContext.Default.StackChangeResponse)).Plan.IsEmpty);

        rig.Worker = command => ScriptedWorker.ResolveImages(command, "sha256:2222222222222222222222");
        using var never = await PutAsync(
            rig,
            request with
            {
                ResolveImage = ImageTagResolutionMode.Never,
            },
            "?dryRun=true"
        );
        using var moved = await PutAsync(rig, request);

        Assert.DoesNotContain(
            "sha256:2222",
            await never.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
        var changed = Assert.Single(
            (await ApiRig.ReadAsync(moved, ApiJsonContext.Default.StackChangeResponse)).Plan.Services,
            s => s.Kind != PlannedChangeType.None
        );
        Assert.Equal(
            ("web", "image web:1 now resolves to sha256:222222222222… in its registry"),
            (changed.Service, Assert.Single(changed.Reasons))
        );
    }

    [Fact]
    public async Task Running_an_image_by_name_is_shown_in_the_service_and_the_plan()
    {
        await using var rig = await StartAsync(One);
        await rig.DeployShopAsync();
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.FindRevision(tx.State.FindService("shop", "web")!.Id, 1)! with
                    {
                        PinnedImage = $"web@{One}",
                    }
                ),
            TestContext.Current.CancellationToken
        );
        Assert.Equal([$"web@{One}"], await IdentitiesAsync(rig));

        using var response = await PutAsync(
            rig,
            ApiRig.Compose("services: {web: {image: web:1}}") with
            {
                ResolveImage = ImageTagResolutionMode.Never,
            }
        );
        var change = Assert.Single(
            (await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse)).Plan.Services
        );
        await WhenDoneAsync(rig);

        Assert.Equal(
            (PlannedChangeType.Update, "image web:1: each node now runs its own local image with this name"),
            (change.Kind, Assert.Single(change.Reasons))
        );
        Assert.Empty(change.Tasks);
        Assert.True((await rig.CallAsync(ServiceApi.Get.Bind("web"))).Spec.ImageByName);
        Assert.Equal([null], await IdentitiesAsync(rig));
    }

    [Fact]
    public async Task An_unknown_image_resolution_mode_is_refused_by_name()
    {
        await using var rig = await ApiRig.StartAsync();
        var body = JsonSerializer
            .Serialize(Always, ApiJsonContext.Default.DeployRequest)
            .Replace("\"always\"", "\"sometimes\"", StringComparison.Ordinal);

        using var response = await rig.SendAsync(HttpMethod.Put, "/v1/stacks/shop", body);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        Assert.Equal(
            "resolveImage must be 'changed', 'always' or 'never'.",
            (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Detail
        );
    }

    private static DeployRequest Always =>
        ApiRig.Compose(Compose) with
        {
            ResolveImage = ImageTagResolutionMode.Always,
        };

    private async Task<ApiRig> StartAsync(object answer)
    {
        var rig = await ApiRig.StartAsync();
        rig.Worker = request =>
        {
            if (request is NodeCommand.ResolveImage resolve)
                _requested.Add(resolve);
            return ScriptedWorker.ResolveImages(request, answer);
        };
        return rig;
    }

    private static async Task<string> RefuseAsync(string hex)
    {
        await using var rig = await ApiRig.StartAsync();

        rig.Worker = _ => new MemoryStream(Convert.FromHexString(hex));

        using var response = await PutAsync(rig, Always);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        return await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }

    private static Task<HttpResponseMessage> PutAsync(ApiRig rig, DeployRequest request, string query = "") =>
        rig.DeployAsync("shop", request, query);

    private static async Task<IEnumerable<string?>> IdentitiesAsync(ApiRig rig) =>
        (await rig.CallAsync(ImageApi.List)).Items.Select(i => i.Identity);

    private static string Format(StackChangePlan plan) =>
        JsonSerializer.Serialize(plan, ApiJsonContext.Default.StackChangePlan);

    private static Task WhenDoneAsync(ApiRig rig) =>
        rig.WaitUntilAsync(state => state.Deployments.All(d => d.State == DeploymentState.Succeeded));
}
