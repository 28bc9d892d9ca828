using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Registries;

namespace Gantry.UnitTests.Manager.Transport;

public sealed class WatchTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_watch_sends_the_list_and_then_changes()
    {
        await using var rig = await ApiRig.StartAsync();
        await using var events = await OpenAsync(rig, "/v1/stacks?watch=true");

        var list = await NextAsync(events);
        (await rig.DeployAsync("shop", "services: {web: {image: web:1}}")).Dispose();
        var change = await NextAsync(events);

        Assert.Equal("list", list.EventType);
        Assert.Empty(JsonSerializer.Deserialize(list.Data, ApiJsonContext.Default.ListResponseStackItem)!.Items);
        Assert.Equal(
            ("change", "shop"),
            (change.EventType, JsonSerializer.Deserialize(change.Data, ApiJsonContext.Default.WatchEventStackItem)!.Id)
        );
    }

    [Fact]
    public async Task A_watched_node_counts_a_task_that_is_created_and_placed_in_one_commit()
    {
        await using var rig = await ApiRig.StartAsync();
        await using var events = await OpenAsync(rig, "/v1/nodes?watch=true");
        await NextAsync(events);

        (await rig.DeployAsync("shop", "services: {web: {image: web:1, network_mode: none}}")).Dispose();

        var change = await NextAsync(events)
            .WaitAsync(TimeSpan.FromSeconds(30), TimeProvider.System, TestContext.Current.CancellationToken);
        Assert.Equal(
            1,
            JsonSerializer.Deserialize(change.Data, ApiJsonContext.Default.WatchEventNodeItem)!.Item!.Tasks
        );
    }

    [Theory]
    [InlineData("nodes", "n1")]
    [InlineData("volumes", "shop_data")]
    [InlineData("networks", "shop_default")]
    [InlineData("registries", "registry.test")]
    [InlineData("images", "web:1")]
    public async Task A_watch_of_anything_begins_with_what_its_list_shows(string noun, string item)
    {
        await using var rig = await ApiRig.StartAsync();
        (
            await rig.DeployAsync(
                "shop",
                "{services: {web: {image: web:1, volumes: ['data:/data']}}, volumes: {data: {}}}"
            )
        ).Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        await rig.Store.UpdateAsync(
            tx => tx.Put(new StoredRegistryLogin("registry.test", "ada", [1], TimeProvider.System.GetUtcNow())),
            Ct
        );
        using var listed = JsonDocument.Parse(await rig.Http.GetStringAsync($"/v1/{noun}", Ct));
        await using var events = await OpenAsync(rig, $"/v1/{noun}?watch=true");

        var first = await NextAsync(events);

        using var watched = JsonDocument.Parse(first.Data);
        Assert.Equal("list", first.EventType);
        Assert.Equal($"{listed.RootElement.GetProperty("items")}", $"{watched.RootElement.GetProperty("items")}");
        Assert.Contains(item, first.Data, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_resumes_after_the_last_event_without_resending_the_list()
    {
        await using var rig = await ApiRig.StartAsync();
        var seen = rig.Store.Current.Revision.ToString();
        (await rig.DeployAsync("shop", "services: {web: {image: web:1}}")).Dispose();
        await rig.WhenInServiceAsync("shop", 1);

        await using var events = await OpenAsync(
            rig,
            "/v1/tasks",
            ("Accept", "text/event-stream"),
            ("Last-Event-ID", seen)
        );
        var change = await NextAsync(events);

        Assert.Equal("change", change.EventType);
        Assert.Equal(
            "shop_web.1",
            JsonSerializer.Deserialize(change.Data, ApiJsonContext.Default.WatchEventTaskItem)!.Item!.Name
        );
    }

    [Fact]
    public async Task Resuming_within_a_commit_replays_all_its_changes()
    {
        await using var rig = await ApiRig.StartAsync();
        await using var events = await OpenAsync(rig, "/v1/tasks?watch=true");
        var list = await NextAsync(events);

        (await rig.DeployAsync("shop", "services: {web: {image: web:1, deploy: {replicas: 3}}}")).Dispose();
        var first = await NextAsync(events);
        var second = await NextAsync(events);
        var third = await NextAsync(events);

        Assert.Equal((null, null), (first.EventId, second.EventId));
        await using var again = await OpenAsync(
            rig,
            "/v1/tasks",
            ("Accept", "text/event-stream"),
            ("Last-Event-ID", list.EventId!)
        );
        HashSet<string?> reported =
        [
            GetId(await NextAsync(again)),
            GetId(await NextAsync(again)),
            GetId(await NextAsync(again)),
        ];
        Assert.Equal([GetId(first), GetId(second), GetId(third)], reported);
        Assert.NotNull(third.EventId);

        static string? GetId(SseItem<string> item) =>
            JsonSerializer.Deserialize(item.Data, ApiJsonContext.Default.WatchEventTaskItem)!.Id;
    }

    [Fact]
    public async Task Resuming_within_a_commit_replays_all_its_events()
    {
        await using var rig = await ApiRig.StartAsync();
        await using var events = await OpenAsync(rig, "/v1/events?watch=true");
        await NextAsync(events);

        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.AddEvent(new ClusterEvent(TimeProvider.System.GetUtcNow(), "test.first", "One."));
                tx.AddEvent(new ClusterEvent(TimeProvider.System.GetUtcNow(), "test.second", "Two."));
            },
            Ct
        );

        var first = await NextAsync(events);
        var second = await NextAsync(events);
        Assert.Contains("test.first", first.Data, StringComparison.Ordinal);
        Assert.Null(first.EventId);
        Assert.NotNull(second.EventId);
    }

    [Fact]
    public async Task A_deleted_object_is_reported_as_removed()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", "services: {web: {image: web:1}}")).Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        await using var events = await OpenAsync(rig, "/v1/services?watch=true&stack=shop");
        var list = JsonSerializer.Deserialize(
            (await NextAsync(events)).Data,
            ApiJsonContext.Default.ListResponseServiceItem
        )!;

        (await rig.SendAsync(HttpMethod.Delete, "/v1/stacks/shop")).Dispose();
        WatchEvent<ServiceItem> change;
        do change = JsonSerializer.Deserialize(
            (await NextAsync(events)).Data,
            ApiJsonContext.Default.WatchEventServiceItem
        )!;
        while (change.Type != "removed");

        Assert.Equal(list.Items[0].Id.ToString(), change.Id);
        Assert.Null(change.Item);
    }

    [Fact]
    public async Task A_watch_from_a_foreign_revision_returns_Gone()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(
            HttpMethod.Get,
            "/v1/events?watch=true",
            null,
            ("Last-Event-ID", "7.1")
        );

        Assert.Equal(HttpStatusCode.Gone, response.StatusCode);
        Assert.Equal("revision_gone", (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Code);
    }

    [Fact]
    public async Task An_invalid_revision_is_refused_instead_of_restarting_the_watch()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(
            HttpMethod.Get,
            "/v1/events?watch=true",
            null,
            ("Last-Event-ID", "yesterday")
        );

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("'yesterday'", (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Detail);
    }

    [Fact]
    public async Task A_deployment_watch_does_not_accept_a_resume_revision()
    {
        await using var rig = await ApiRig.StartAsync();
        var deployed = await ApiRig.ReadAsync(
            await rig.DeployAsync("shop", "services: {web: {image: web:1}}"),
            ApiJsonContext.Default.StackChangeResponse
        );

        using var response = await rig.SendAsync(
            HttpMethod.Get,
            $"/v1/deployments/{deployed.DeploymentId}?watch=true&since=1.1"
        );

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("'since'", (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Detail);
    }

    [Fact]
    public async Task A_watched_deployment_ends_when_it_is_finished()
    {
        await using var rig = await ApiRig.StartAsync();
        var deployed = await ApiRig.ReadAsync(
            await rig.DeployAsync("shop", "services: {web: {image: web:1}}"),
            ApiJsonContext.Default.StackChangeResponse
        );

        await using var events = await OpenAsync(
            rig,
            $"/v1/deployments/{deployed.DeploymentId}",
            ("Accept", "text/event-stream")
        );
        WatchEvent<Deployment>? last = null;
        while (await events.MoveNextAsync())
            last = JsonSerializer.Deserialize(events.Current.Data, ApiJsonContext.Default.WatchEventDeployment);

        Assert.Equal(DeploymentState.Succeeded, last?.Item?.State);
    }

    [Fact]
    public async Task Events_come_as_they_happen()
    {
        await using var rig = await ApiRig.StartAsync();
        await using var events = await OpenAsync(rig, "/v1/events?watch=true&stack=shop");
        Assert.Equal("list", (await NextAsync(events)).EventType);

        (await rig.DeployAsync("other", "services: {web: {image: web:1}}")).Dispose();
        (await rig.DeployAsync("shop", "services: {web: {image: web:1}}")).Dispose();

        var item = JsonSerializer
            .Deserialize((await NextAsync(events)).Data, ApiJsonContext.Default.WatchEventEventItem)!
            .Item!;
        Assert.Equal(("stack.deployed", "shop", "ann"), (item.Event.Type, item.Event.Stack, item.Event.Actor));
    }

    [Fact]
    public async Task Watches_do_not_keep_the_server_from_stopping()
    {
        await using var rig = await ApiRig.StartAsync();
        await using var events = await OpenAsync(rig, "/v1/stacks?watch=true");
        await NextAsync(events);

        await rig.App.StopAsync(Ct).WaitAsync(TimeSpan.FromSeconds(5), Ct);

        await Assert.ThrowsAnyAsync<Exception>(async () => await NextAsync(events));
    }

    private static async Task<IAsyncEnumerator<SseItem<string>>> OpenAsync(
        ApiRig rig,
        string path,
        params (string, string)[] headers
    )
    {
        var response = await rig.SendAsync(HttpMethod.Get, path, null, headers);
        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.MediaType);
        return SseParser.Create(await response.Content.ReadAsStreamAsync(Ct)).EnumerateAsync(Ct).GetAsyncEnumerator(Ct);
    }

    private static async Task<SseItem<string>> NextAsync(IAsyncEnumerator<SseItem<string>> events)
    {
        Assert.True(await events.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30), Ct), "The stream ended.");
        return events.Current;
    }
}
