using System.Net;
using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.UnitTests.Manager.Transport;

public sealed class ControlApiTests
{
    private const string Web = """
        services:
          web:
            image: web:1
            deploy:
              replicas: 2
        """;

    [Fact]
    public async Task A_deploy_is_accepted_followed_and_listed()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.DeployAsync("shop", Web);
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        var change = await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse);
        await rig.WaitUntilAsync(state => state.Find(change.DeploymentId!.Value)?.State == DeploymentState.Succeeded);

        var service = Assert.Single((await rig.CallAsync(ServiceApi.List.WithQuery("stack", "shop"))).Items);
        Assert.Equal(
            ("shop_web", "running", 2, 2),
            (service.FullName, service.State, service.Wanted, service.InService)
        );
        Assert.Equal(
            ["shop_web.1", "shop_web.2"],
            (await rig.CallAsync(TaskApi.List.WithQuery("service", "web"))).Items.Select(t => t.Name)
        );
        Assert.Equal("running", (await rig.CallAsync(StackApi.Get.Bind("shop"))).State);
        Assert.Equal(2, Assert.Single((await rig.CallAsync(NodeApi.List)).Items).Tasks);
        Assert.Equal(
            DeploymentState.Succeeded,
            (await rig.CallAsync(DeploymentApi.Get.Bind($"{change.DeploymentId}"))).State
        );
        Assert.Equal(2, Assert.Single((await rig.CallAsync(DeploymentApi.List)).Items).Tasks.Count);
        Assert.Empty(Assert.Single((await rig.CallAsync(DeploymentApi.List.WithQuery("brief", true))).Items).Tasks);
        Assert.Contains((await rig.CallAsync(EventApi.List.WithQuery("stack", "shop"))).Items, e =>
            e.Event.Type == "stack.deployed"
        );
        Assert.Equal("web:1", Assert.Single((await rig.CallAsync(ImageApi.List)).Items).Reference);
    }

    [Fact]
    public async Task An_image_is_listed_once_though_one_of_its_services_has_not_run_yet()
    {
        await using var rig = await ApiRig.StartAsync();
        (
            await rig.DeployAsync(
                "shop",
                "services: {web: {image: web:1}, later: {image: web:1, deploy: {replicas: 0}}}"
            )
        ).Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.Put(
                    tx.State.FindRevision(tx.State.FindService("shop", "web")!.Id, 1)! with
                    {
                        PinnedImage = "sha256:ab12",
                    }
                );
                return true;
            },
            TestContext.Current.CancellationToken
        );

        var image = Assert.Single((await rig.CallAsync(ImageApi.List)).Items);

        Assert.Equal(["shop_later", "shop_web"], image.UsedBy);
    }

    [Fact]
    public async Task A_deploy_response_lists_its_changes()
    {
        await using var rig = await ApiRig.StartAsync();

        var change = await ApiRig.ReadAsync(
            await rig.DeployAsync("shop", Web),
            ApiJsonContext.Default.StackChangeResponse
        );

        var service = Assert.Single(change.Plan.Services);
        Assert.Equal(("web", PlannedChangeType.Create), (service.Service, service.Kind));
        Assert.Equal(["n1", "n1"], service.Tasks.Select(t => t.Node));
    }

    [Fact]
    public async Task A_deploy_response_omits_its_changes_on_request()
    {
        await using var rig = await ApiRig.StartAsync();

        var change = await ApiRig.ReadAsync(
            await rig.DeployAsync("shop", Web, "", ("Prefer", "return=minimal")),
            ApiJsonContext.Default.StackChangeResponse
        );

        Assert.NotNull(change.DeploymentId);
        Assert.Equal(("shop", 0), (change.Plan.Stack, change.Plan.Services.Count));
    }

    [Fact]
    public async Task The_same_deploy_again_changes_nothing_and_says_so()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", Web)).Dispose();
        await rig.WhenInServiceAsync("shop", 2);
        await rig.WaitUntilFinishedAsync();
        var tasks = rig.Store.Current.Tasks.Select(t => t.Id).ToList();

        using var response = await rig.DeployAsync("shop", Web);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        var change = await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse);
        Assert.Null(change.DeploymentId);
        Assert.True(change.Plan.IsEmpty);
        Assert.Equal(tasks, rig.Store.Current.Tasks.Select(t => t.Id));
    }

    [Fact]
    public async Task The_same_services_in_another_order_change_nothing()
    {
        await using var rig = await ApiRig.StartAsync();
        (
            await rig.DeployAsync(
                "shop",
                "services: {a: {image: 'a:1', networks: [x, y]}, b: {image: 'b:1'}}\nnetworks: {x: {}, y: {}}"
            )
        ).Dispose();
        await rig.WaitUntilFinishedAsync();

        using var response = await rig.DeployAsync(
            "shop",
            "services: {b: {image: 'b:1'}, a: {image: 'a:1', networks: [x, y]}}\nnetworks: {y: {}, x: {}}"
        );

        Assert.Null((await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse)).DeploymentId);
    }

    [Theory]
    [InlineData("PUT", "/v1/stacks/shop?dryRun=true", true)]
    [InlineData("DELETE", "/v1/stacks/shop?dryRun=true", false)]
    [InlineData("POST", "/v1/stacks/shop/stop?dryRun=true", false)]
    [InlineData("POST", "/v1/services/web/restart?dryRun=1", false)]
    [InlineData("DELETE", "/v1/services/web?dryRun=true", false)]
    public async Task A_dry_run_reports_changes_without_applying_them(string method, string path, bool hasBody)
    {
        await using var rig = await ApiRig.StartAsync();
        await DeployShopAsync(rig);
        var revision = rig.Store.Current.Revision;
        var body = hasBody
            ? JsonSerializer.Serialize(
                ApiRig.Compose(Web.Replace("web:1", "web:2", StringComparison.Ordinal)),
                ApiJsonContext.Default.DeployRequest
            )
            : null;

        using var response = await rig.SendAsync(new HttpMethod(method), path, body);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        var change = await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse);
        Assert.Null(change.DeploymentId);
        Assert.False(change.Plan.IsEmpty);
        Assert.Equal(revision, rig.Store.Current.Revision);
    }

    [Fact]
    public async Task A_stack_etag_guards_against_concurrent_changes()
    {
        await using var rig = await ApiRig.StartAsync();
        await DeployShopAsync(rig);
        var etag = await rig.GetETagAsync("/v1/stacks/shop");
        var other = Web.Replace("web:1", "web:2", StringComparison.Ordinal);

        using var first = await rig.DeployAsync("shop", other, "", ("If-Match", etag));
        using var second = await rig.DeployAsync("shop", Web, "", ("If-Match", etag));
        using var fresh = await rig.DeployAsync("shop", Web, "", ("If-None-Match", "*"));

        Assert.Equal(HttpStatusCode.Accepted, first.StatusCode);
        Assert.Equal("precondition_failed", (await ApiRig.ReadAsync(second, ApiJsonContext.Default.ApiProblem)).Code);
        Assert.Equal(HttpStatusCode.PreconditionFailed, fresh.StatusCode);
    }

    [Fact]
    public async Task A_stack_etag_changes_with_every_change()
    {
        await using var rig = await ApiRig.StartAsync();
        await DeployShopAsync(rig);
        var seen = ("If-Match", await rig.GetETagAsync("/v1/stacks/shop"));

        using var first = await rig.SendAsync(HttpMethod.Post, "/v1/stacks/shop/stop", null, seen);
        HttpStatusCode[] others =
        [
            (await rig.DeployAsync("shop", Web, "", seen)).StatusCode,
            (await rig.SendAsync(HttpMethod.Post, "/v1/stacks/shop/stop", null, seen)).StatusCode,
            (await rig.SendAsync(HttpMethod.Post, "/v1/stacks/shop/start", null, seen)).StatusCode,
            (await rig.SendAsync(HttpMethod.Delete, "/v1/stacks/shop", null, seen)).StatusCode,
        ];

        Assert.Equal(HttpStatusCode.Accepted, first.StatusCode);
        Assert.All(others, status => Assert.Equal(HttpStatusCode.PreconditionFailed, status));
    }

    [Fact]
    public async Task A_recreated_stack_does_not_match_the_old_etag()
    {
        await using var rig = await ApiRig.StartAsync();
        await DeployShopAsync(rig);
        var seen = ("If-Match", await rig.GetETagAsync("/v1/stacks/shop"));

        using var removal = await rig.SendAsync(HttpMethod.Delete, "/v1/stacks/shop", null, seen);
        await rig.WaitUntilAsync(state => state.FindStack("shop") is null);
        using var tooLate = await rig.DeployAsync("shop", Web, "", seen);
        using var anew = await rig.DeployAsync("shop", Web);
        using var stale = await rig.SendAsync(HttpMethod.Delete, "/v1/stacks/shop", null, seen);

        Assert.Equal(
            [
                HttpStatusCode.Accepted,
                HttpStatusCode.PreconditionFailed,
                HttpStatusCode.Accepted,
                HttpStatusCode.PreconditionFailed,
            ],
            new[] { removal, tooLate, anew, stale }.Select(response => response.StatusCode)
        );
    }

    [Theory]
    [InlineData("*", HttpStatusCode.PreconditionFailed)]
    [InlineData("\"1\", \"2\"", HttpStatusCode.BadRequest)]
    public async Task If_Match_is_enforced_for_a_nonexistent_stack(string condition, HttpStatusCode expected)
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.DeployAsync("shop", Web, "", ("If-Match", condition));

        Assert.Equal(expected, response.StatusCode);
        Assert.Empty(rig.Store.Current.Stacks);
    }

    [Fact]
    public async Task A_service_etag_guards_against_concurrent_changes()
    {
        await using var rig = await ApiRig.StartAsync();
        await DeployShopAsync(rig);
        var etag = await rig.GetETagAsync("/v1/services/shop_web");

        using var first = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/services/web/scale",
            """{"replicas":3}""",
            ("If-Match", etag)
        );
        using var second = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/services/web/scale",
            """{"replicas":4}""",
            ("If-Match", etag)
        );

        Assert.Equal(HttpStatusCode.Accepted, first.StatusCode);
        Assert.Equal(HttpStatusCode.PreconditionFailed, second.StatusCode);
    }

    [Fact]
    public async Task A_read_always_reflects_the_preceding_write()
    {
        await using var rig = await ApiRig.StartAsync();
        await DeployShopAsync(rig);
        for (var replicas = 3; replicas < 8; replicas++)
        {
            (
                await rig.SendAsync(HttpMethod.Post, "/v1/services/web/scale", $$"""{"replicas":{{replicas}}}""")
            ).Dispose();
            Assert.Equal(replicas, (await rig.CallAsync(ServiceApi.Get.Bind("web"))).Wanted);
        }
    }

    [Fact]
    public async Task A_request_repeated_with_the_same_idempotency_key_is_executed_once()
    {
        await using var rig = await ApiRig.StartAsync();
        await DeployShopAsync(rig);

        var first = await ApiRig.ReadAsync(
            await rig.SendAsync(HttpMethod.Post, "/v1/services/web/restart", null, ("Idempotency-Key", "k1")),
            ApiJsonContext.Default.StackChangeResponse
        );
        var second = await ApiRig.ReadAsync(
            await rig.SendAsync(HttpMethod.Post, "/v1/services/web/restart", null, ("Idempotency-Key", "k1")),
            ApiJsonContext.Default.StackChangeResponse
        );
        using var other = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/services/web/scale",
            """{"replicas":1}""",
            ("Idempotency-Key", "k1")
        );

        Assert.Equal(first.DeploymentId, second.DeploymentId);
        Assert.Equal(1, rig.Store.Current.FindService("shop", "web")!.Generation);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, other.StatusCode);
    }

    [Fact]
    public async Task A_request_that_failed_may_be_tried_again_with_its_key()
    {
        await using var rig = await ApiRig.StartAsync();
        using var missing = await rig.SendAsync(HttpMethod.Delete, "/v1/stacks/shop", null, ("Idempotency-Key", "k1"));
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
        await DeployShopAsync(rig);

        using var again = await rig.SendAsync(HttpMethod.Delete, "/v1/stacks/shop", null, ("Idempotency-Key", "k1"));

        Assert.Equal(HttpStatusCode.Accepted, again.StatusCode);
        await rig.WaitUntilAsync(state => state.FindStack("shop") is null);
    }

    [Fact]
    public async Task Compose_files_that_cannot_be_read_come_back_with_every_problem()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.DeployAsync("shop", "services:\n  web:\n    imag: web:1\n");

        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Equal((422, "invalid_compose"), (problem.Status, problem.Code));
        Assert.NotEmpty(problem.Problems!);
    }

    [Fact]
    public async Task Scaling_updating_stopping_and_starting_reach_the_tasks()
    {
        await using var rig = await ApiRig.StartAsync();
        await DeployShopAsync(rig);

        (await rig.SendAsync(HttpMethod.Post, "/v1/services/shop_web/scale", """{"replicas":4}""")).Dispose();
        await rig.WhenInServiceAsync("shop", 4);
        (await rig.SendAsync(HttpMethod.Post, "/v1/services/shop_web/update", """{"image":"web:2"}""")).Dispose();
        await rig.WaitUntilAsync(state => state.Tasks.Count(t => t.IsInService && t.Revision == 2) == 4);
        (await rig.SendAsync(HttpMethod.Post, "/v1/stacks/shop/stop")).Dispose();
        await rig.WhenInServiceAsync("shop", 0);
        (await rig.SendAsync(HttpMethod.Post, "/v1/stacks/shop/start")).Dispose();
        await rig.WhenInServiceAsync("shop", 4);

        var service = await rig.CallAsync(ServiceApi.Get.Bind("web"));
        Assert.Equal(["replicas 4 (file: 2)", "image web:2 (file: web:1)"], service.Overrides);
    }

    [Theory]
    [InlineData("")]
    [InlineData("?dryRun=true")]
    public async Task A_deploy_reports_the_overrides_it_drops(string query)
    {
        await using var rig = await ApiRig.StartAsync();
        await DeployShopAsync(rig);
        (await rig.SendAsync(HttpMethod.Post, "/v1/services/shop_web/scale", """{"replicas":3}""")).Dispose();
        await rig.WhenInServiceAsync("shop", 3);
        var tasks = await rig.CallAsync(TaskApi.List.WithQuery("service", "web"));
        Assert.All(tasks.Items, task => Assert.Equal(["replicas 3 (file: 2)"], task.Overrides));

        var change = await ApiRig.ReadAsync(
            await rig.DeployAsync("shop", Web, query),
            ApiJsonContext.Default.StackChangeResponse
        );

        Assert.Equal(
            ["shop_web: replicas 3 (set by scale or update) replaced by 2 from the compose file."],
            change.Warnings
        );
        Assert.Equal(["replicas: 3 (override) → 2"], Assert.Single(change.Plan.Services).Reasons);
    }

    [Fact]
    public async Task A_node_is_drained_and_labelled()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/nodes/n1/update",
            """{"availability":"drain","labelAdd":{"zone":"eu"}}"""
        );

        var node = await ApiRig.ReadAsync(response, ApiJsonContext.Default.NodeItem);
        Assert.Equal((Model.Nodes.NodeAvailability.Drain, "eu"), (node.Availability, node.Labels["zone"]));
    }

    private static async Task DeployShopAsync(ApiRig rig)
    {
        (await rig.DeployAsync("shop", Web)).Dispose();
        await rig.WhenInServiceAsync("shop", 2);
        await rig.WaitUntilAsync(state => state.Deployments.All(d => d.State == DeploymentState.Succeeded));
    }
}
