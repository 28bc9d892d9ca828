using System.Net;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Standalone;

/// <summary>The routes for tasks and networks that have no compose file.</summary>
public sealed class StandaloneRouteTests
{
    private const string Task1 = """{"name":"once","image":"web:1","env":["PRICE=$5"],"cpu":0.5,"memory":67108864}""";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_task_is_created_once_stays_stopped_and_is_removed_with_its_stack()
    {
        await using var rig = await ApiRig.StartAsync();

        using var created = await rig.SendAsync(HttpMethod.Post, "/v1/tasks", Task1);

        Assert.Equal(HttpStatusCode.Created, created.StatusCode);
        var task = await ApiRig.ReadAsync(created, ApiJsonContext.Default.TaskItem);
        var container = rig.Store.Current.FindService("once", "once")!.Container;
        Assert.Equal(
            ("$5", 500_000_000, 64 << 20),
            (container.Environment["PRICE"], container.Reservation.CpuNanos, container.Limits.MemoryBytes)
        );
        await ExpectAsync(rig, HttpStatusCode.Conflict, HttpMethod.Post, "/v1/tasks", Task1);

        await rig.WhenInServiceAsync("once", 1);
        await ExpectAsync(rig, HttpStatusCode.OK, HttpMethod.Post, $"/v1/tasks/{task.Id}/stop");
        await rig.WaitUntilFinishedAsync();
        Assert.Equal(TaskState.Shutdown, Assert.Single(rig.Store.Current.Tasks).State);
        await ExpectAsync(rig, HttpStatusCode.Conflict, HttpMethod.Post, $"/v1/tasks/{task.Id}/stop");

        await ExpectAsync(rig, HttpStatusCode.OK, HttpMethod.Delete, $"/v1/tasks/{task.Id}");
        await rig.WaitUntilAsync(state => state.FindStack("once") is null);
    }

    [Theory]
    [InlineData("""{"name":"a","image":"web:1","swap":1}""", HttpStatusCode.BadRequest, "swap")]
    [InlineData("""{"name":"a","image":"web:1","healthCheck":"/up"}""", HttpStatusCode.UnprocessableEntity, "ports")]
    [InlineData(
        """{"name":"a","image":"web:1","restartPolicy":"often"}""",
        HttpStatusCode.UnprocessableEntity,
        "often"
    )]
    [InlineData("""{"name":"a b","image":"web:1"}""", HttpStatusCode.UnprocessableEntity, "a b")]
    public async Task An_invalid_task_is_refused_by_name(string body, HttpStatusCode status, string named)
    {
        await using var rig = await ApiRig.StartAsync();

        Assert.Contains(
            named,
            await ExpectAsync(rig, status, HttpMethod.Post, "/v1/tasks", body),
            StringComparison.Ordinal
        );
        Assert.Empty(rig.Store.Current.Stacks);
    }

    [Fact]
    public async Task A_task_waits_until_the_disk_that_it_reserves_is_free()
    {
        await using var rig = await ApiRig.StartAsync();
        var node = rig.Store.Current.Nodes.Single();
        await rig.Store.UpdateAsync(tx => tx.Put(node with { Facts = node.Facts with { DiskBytes = 3000 } }), Ct);
        await ExpectAsync(
            rig,
            HttpStatusCode.Created,
            HttpMethod.Post,
            "/v1/tasks",
            """{"name":"a","image":"web:1","disk":2000}"""
        );
        await rig.WhenInServiceAsync("a", 1);

        await ExpectAsync(
            rig,
            HttpStatusCode.Created,
            HttpMethod.Post,
            "/v1/tasks",
            """{"name":"b","image":"web:1","disk":2000}"""
        );

        Assert.Contains(
            "disk: ",
            await ExpectAsync(rig, HttpStatusCode.OK, HttpMethod.Get, "/v1/tasks/b.1/explanation"),
            StringComparison.Ordinal
        );
        await ExpectAsync(rig, HttpStatusCode.OK, HttpMethod.Delete, "/v1/tasks/a.1");
        await rig.WhenInServiceAsync("b", 1);
    }

    [Fact]
    public async Task A_removed_task_of_a_service_is_replaced()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", "services: {web: {image: web:1}}")).Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        var first = rig.Store.Current.Tasks.Single().Id;

        await ExpectAsync(rig, HttpStatusCode.OK, HttpMethod.Delete, $"/v1/tasks/{first}");

        await rig.WaitUntilAsync(state => state.Tasks.Any(t => t.Id != first && t.IsInService));
    }

    [Fact]
    public async Task A_network_outlives_the_stacks_that_share_it_and_is_not_removed_under_them()
    {
        await using var rig = await ApiRig.StartAsync();
        const string Service = "services: {web: {image: web:1, networks: [back]}}\n";
        await ExpectAsync(
            rig,
            HttpStatusCode.OK,
            HttpMethod.Post,
            "/v1/networks",
            """{"name":"back","internal":true}"""
        );
        await ExpectAsync(rig, HttpStatusCode.Conflict, HttpMethod.Post, "/v1/networks", """{"name":"back"}""");
        using (var owner = await rig.DeployAsync("shop", Service + "networks: {back: {name: back}}"))
            Assert.Equal(HttpStatusCode.UnprocessableEntity, owner.StatusCode);

        (await rig.DeployAsync("shop", Service + "networks: {back: {external: true}}"))
            .EnsureSuccessStatusCode()
            .Dispose();
        await ExpectAsync(rig, HttpStatusCode.Conflict, HttpMethod.Delete, "/v1/networks/back");
        await rig.WhenInServiceAsync("shop", 1);
        await ExpectAsync(rig, HttpStatusCode.Accepted, HttpMethod.Delete, "/v1/stacks/shop");
        await rig.WaitUntilAsync(state => state.FindStack("shop") is null);

        Assert.True(rig.Store.Current.FindNetwork("back")?.Spec.Internal);
        await ExpectAsync(rig, HttpStatusCode.OK, HttpMethod.Delete, "/v1/networks/back");
        Assert.Empty(rig.Store.Current.Networks);
    }

    [Fact]
    public async Task A_volume_keeps_its_options_and_outlives_the_stacks_that_share_it()
    {
        await using var rig = await ApiRig.StartAsync();
        const string Service = "services: {db: {image: db:1, volumes: ['files:/data']}}\n";
        await ExpectAsync(
            rig,
            HttpStatusCode.OK,
            HttpMethod.Post,
            "/v1/volumes",
            """{"name":"files","options":{"o":"size=1g"}}"""
        );
        await ExpectAsync(rig, HttpStatusCode.Conflict, HttpMethod.Post, "/v1/volumes", """{"name":"files"}""");
        using (var owner = await rig.DeployAsync("shop", Service + "volumes: {files: {name: files}}"))
            Assert.Equal(HttpStatusCode.UnprocessableEntity, owner.StatusCode);

        (await rig.DeployAsync("shop", Service + "volumes: {files: {external: true}}"))
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        await ExpectAsync(rig, HttpStatusCode.Accepted, HttpMethod.Delete, "/v1/stacks/shop?volumes=true");
        await rig.WaitUntilAsync(state => state.FindStack("shop") is null);

        var volume = rig.Store.Current.FindVolume("files")!;
        Assert.Equal(("size=1g", false, 1), (volume.Spec.Options["o"], volume.IsRemoved, volume.Homes.Count));
    }

    [Fact]
    public async Task A_volume_without_data_is_removed_only_after_the_service_that_mounts_it()
    {
        await using var rig = await ApiRig.StartAsync();
        const string Service = "services: {db: {image: db:1, deploy: {replicas: 0}, volumes: ['files:/data']}}\n";
        await ExpectAsync(rig, HttpStatusCode.OK, HttpMethod.Post, "/v1/volumes", """{"name":"files"}""");
        (await rig.DeployAsync("shop", Service + "volumes: {files: {external: true}}"))
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WaitUntilFinishedAsync();

        await ExpectAsync(rig, HttpStatusCode.UnprocessableEntity, HttpMethod.Delete, "/v1/volumes/files");
        await ExpectAsync(rig, HttpStatusCode.Accepted, HttpMethod.Delete, "/v1/stacks/shop");
        await rig.WaitUntilAsync(state => state.FindStack("shop") is null);

        await ExpectAsync(rig, HttpStatusCode.OK, HttpMethod.Delete, "/v1/volumes/files");
        await ExpectAsync(rig, HttpStatusCode.NotFound, HttpMethod.Get, "/v1/volumes/files");
    }

    /// <returns>The body of the response.</returns>
    private static async Task<string> ExpectAsync(
        ApiRig rig,
        HttpStatusCode status,
        HttpMethod method,
        string path,
        string? body = null
    )
    {
        using var response = await rig.SendAsync(method, path, body);
        var text = await response.Content.ReadAsStringAsync(Ct);
        Assert.True(response.StatusCode == status, $"{method} {path} answered {response.StatusCode}: {text}");
        return text;
    }
}
