using System.Net;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>Tests that every part of a request takes effect or is rejected by name.</summary>
public sealed class StrictRequestTests
{
    [Theory]
    [InlineData("POST", "/v1/stacks/shop/stop?dry_run=true", null, "dry_run|dryRun")]
    [InlineData("DELETE", "/v1/stacks/shop?volume=true", null, "volume|dryRun, volumes")]
    [InlineData("GET", "/v1/services?stacks=shop", null, "stacks|stack, watch, since")]
    [InlineData("GET", "/v1/stacks/shop?watch=true", null, "watch")]
    [InlineData(
        "POST",
        "/v1/services/web/update",
        """{"envRm":["A"]}""",
        "envRm|image, replicas, envAdd, envRemove, force, registryLogins"
    )]
    [InlineData("POST", "/v1/services/web/scale", """{"Replicas":3}""", "Replicas|replicas")]
    [InlineData("POST", "/v1/nodes/n1/update", """{"drain":true}""", "drain|availability, labelAdd, labelRemove")]
    [InlineData(
        "PUT",
        "/v1/registries/r.example",
        """{"username":"a","password":"b","email":"c"}""",
        "email|username, password"
    )]
    [InlineData(
        "PUT",
        "/v1/stacks/shop",
        """{"bundle":{"composeFiles":[{"path":"a","content":"b","size":1}]}}""",
        "bundle.composeFiles[0].size|bundle, prune, strict, message, resolveImage"
    )]
    [InlineData("POST", "/v1/services/web/update", """{"envRemove":[null]}""", "envRemove[0]")]
    [InlineData("POST", "/v1/services/web/update", """{"envAdd":{"A":"1","B":null}}""", "envAdd.B")]
    [InlineData("POST", "/v1/nodes/n1/update", """{"labelAdd":{"a":null}}""", "labelAdd.a")]
    [InlineData("POST", "/v1/nodes/n1/update", """{"labelRemove":["a",null]}""", "labelRemove[1]")]
    [InlineData(
        "PUT",
        "/v1/stacks/shop",
        """{"bundle":{"composeFiles":[null],"files":[],"variables":{},"profiles":[]}}""",
        "bundle.composeFiles[0]"
    )]
    [InlineData(
        "PUT",
        "/v1/stacks/shop",
        """{"bundle":{"composeFiles":[],"files":[],"variables":{},"profiles":[],"registryLogins":[null]}}""",
        "bundle.registryLogins[0]"
    )]
    [InlineData("POST", "/v1/stacks/shop/stop", """{"dryRun":true}""", "body")]
    [InlineData("PUT", "/v1/registries/r.example", """{"username":null,"password":"b"}""", "username")]
    [InlineData("PUT", "/v1/registries/r.example", """{"username":"a"}""", "password|username, password")]
    [InlineData("PUT", "/v1/registries/r.example", """{"username":"a","password":7}""", "password|a string")]
    [InlineData("PUT", "/v1/registries/r.example", "[]", "an object")]
    [InlineData("PUT", "/v1/registries/r.example", "null", "username, password")]
    [InlineData("PUT", "/v1/stacks/shop", """{"bundle":null}""", "bundle")]
    [InlineData(
        "PUT",
        "/v1/stacks/shop",
        """{"bundle":{"composeFiles":[{"path":"a"}],"files":[],"variables":{},"profiles":[]}}""",
        "bundle.composeFiles[0].content|bundle.composeFiles[0]|path, content, isBase64"
    )]
    [InlineData(
        "PUT",
        "/v1/stacks/shop",
        """{"bundle":{"composeFiles":[{"path":"a","content":null}],"files":[],"variables":{},"profiles":[]}}""",
        "bundle.composeFiles[0].content"
    )]
    [InlineData(
        "PUT",
        "/v1/stacks/shop",
        """{"bundle":{"composeFiles":{},"files":[],"variables":{},"profiles":[]}}""",
        "bundle.composeFiles|a list"
    )]
    [InlineData("POST", "/v1/services/web/scale", """{"replicas":null}""", "replicas")]
    [InlineData("POST", "/v1/services/web/scale", """{"replicas":"three"}""", "replicas|a whole number")]
    [InlineData(
        "POST",
        "/v1/services/web/scale",
        """{"replicas":99999999999}""",
        "replicas|a whole number up to 2147483647"
    )]
    [InlineData("POST", "/v1/services/web/update", """{"force":"yes"}""", "force|true or false")]
    [InlineData("POST", "/v1/nodes/n1/update", """{"availability":7}""", "availability|a string")]
    public async Task Unknown_input_is_refused_by_name_and_nothing_changes(
        string method,
        string path,
        string? body,
        string named
    )
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        var revision = rig.Store.Current.Revision;

        using var response = await rig.SendAsync(new HttpMethod(method), path, body);

        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Equal((400, "invalid_request"), (problem.Status, problem.Code));
        Assert.All(named.Split('|'), name => Assert.Contains(name, problem.Detail, StringComparison.Ordinal));
        Assert.Equal(revision, rig.Store.Current.Revision);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("{}")]
    [InlineData(" {} \n")]
    public async Task A_route_without_a_request_body_accepts_an_empty_one(string? body)
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();

        using var response = await rig.SendAsync(HttpMethod.Post, "/v1/stacks/shop/stop", body);

        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
    }

    [Theory]
    [InlineData("/v1/tasks?stack=nosuch")]
    [InlineData("/v1/services?stack=nosuch")]
    [InlineData("/v1/usage/tasks?stack=nosuch")]
    public async Task Listing_a_nonexistent_stack_returns_not_found(string path)
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(HttpMethod.Get, path);

        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Equal((404, "not_found"), (problem.Status, problem.Code));
        Assert.Contains("'nosuch'", problem.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_outlives_its_stack_and_one_without_history_is_an_empty_list()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        (await rig.SendAsync(HttpMethod.Delete, "/v1/stacks/shop")).Dispose();
        await rig.WaitUntilAsync(state => state.FindStack("shop") is null);

        Assert.NotEmpty((await rig.CallAsync(EventApi.List.WithQuery("stack", "shop"))).Items);
        Assert.Empty((await rig.CallAsync(EventApi.List.WithQuery("stack", "nosuch"))).Items);
        Assert.Empty((await rig.CallAsync(DeploymentApi.List.WithQuery("stack", "nosuch"))).Items);
    }

    [Fact]
    public async Task A_list_of_a_stack_that_is_deployed_later_can_be_watched()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(HttpMethod.Get, "/v1/tasks?stack=later&watch=true");

        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.MediaType);
    }

    [Theory]
    [InlineData("type=stack.deployed", "stack.deployed")]
    [InlineData("type=STACK.", "stack.stopping")]
    [InlineData("type=service.created,nothing.at.all&stack=shop", "service.created")]
    [InlineData("type=service.&service=shop_web", "service.created")]
    public async Task Events_are_filtered_before_the_limit_is_applied(string query, string newest)
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        (await rig.SendAsync(HttpMethod.Post, "/v1/stacks/shop/stop")).Dispose();
        (await rig.SendAsync(HttpMethod.Post, "/v1/nodes/n1/update", """{"availability":"drain"}""")).Dispose();

        var last = Assert.Single((await rig.CallAsync(EventApi.List.WithQuery("limit", "1"))).Items);
        var found = Assert.Single(
            (await rig.GetAsync($"/v1/events?limit=1&{query}", ApiJsonContext.Default.ListResponseEventItem)).Items
        );

        Assert.NotEqual(newest, last.Event.Type);
        Assert.StartsWith(newest[..newest.IndexOf('.')], found.Event.Type, StringComparison.Ordinal);
    }
}
