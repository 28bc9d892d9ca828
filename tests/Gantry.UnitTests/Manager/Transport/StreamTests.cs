using System.Collections.Concurrent;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Host.Streams;
using Gantry.Manager.Transport.OpenApi;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.UnitTests.Manager.Features.Access.Users;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Transport;

public sealed class StreamTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_output_of_all_tasks_is_merged_by_time()
    {
        await using var rig = await CreateDeployedRigAsync();
        var first = rig.Store.Current.Tasks.Single(t => t.Slot == 1).Id;
        rig.Worker = request =>
            Lines(((NodeCommand.ReadLogs)request).TaskId == first ? [("a", 1), ("c", 3)] : [("b", 2), ("d", 4)]);

        using var response = await rig.SendAsync(HttpMethod.Get, "/v1/services/web/logs");

        var lines = (await response.Content.ReadAsStringAsync(Ct))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(l => JsonSerializer.Deserialize(l, ApiJsonContext.Default.LogLine)!)
            .ToList();
        Assert.Equal("application/x-ndjson", response.Content.Headers.ContentType?.MediaType);
        Assert.Equal(["a", "b", "c", "d"], lines.Select(l => l.Text));
        Assert.Equal(["shop_web.1", "shop_web.2", "shop_web.1", "shop_web.2"], lines.Select(l => l.Task));
    }

    [Fact]
    public async Task An_unreachable_worker_is_reported_in_place_of_its_log_lines()
    {
        await using var rig = await CreateDeployedRigAsync();
        var first = rig.Store.Current.Tasks.Single(t => t.Slot == 1).Id;
        rig.Worker = request =>
            ((NodeCommand.ReadLogs)request).TaskId == first
                ? Lines([("a", 1)])
                : throw new WorkerConnectionException("away");

        var text = await rig.Http.GetStringAsync("/v1/services/web/logs", Ct);

        Assert.Contains("\"text\":\"a\"", text, StringComparison.Ordinal);
        Assert.Contains("\"stream\":\"gantry\"", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Logs_of_all_tasks_are_requested_concurrently()
    {
        await using var rig = await CreateDeployedRigAsync();
        var requested = new ConcurrentQueue<Stream>();
        rig.Worker = _ =>
        {
            var (near, far) = DuplexStream.CreatePair();
            requested.Enqueue(far);
            foreach (var worker in requested.Count == 2 ? requested.ToList() : [])
                worker.Dispose();
            return near;
        };

        Assert.Equal(
            "",
            await rig.Http.GetStringAsync("/v1/services/web/logs", Ct).WaitAsync(TimeSpan.FromSeconds(10), Ct)
        );
    }

    [Fact]
    public async Task Following_logs_picks_up_new_tasks()
    {
        await using var rig = await CreateDeployedRigAsync();
        rig.Worker = request =>
            request is NodeCommand.ReadLogs(var task, { Follow: true }) ? Lines([($"live of {task}", 9)]) : Lines([]);
        using var response = await rig.SendAsync(HttpMethod.Get, "/v1/services/web/logs?follow=true");
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(Ct));
        await reader.ReadLineAsync(Ct);
        await reader.ReadLineAsync(Ct);

        (await rig.SendAsync(HttpMethod.Post, "/v1/services/web/scale", """{"replicas":3}""")).Dispose();

        Assert.Equal(
            "shop_web.3",
            JsonSerializer.Deserialize((await reader.ReadLineAsync(Ct))!, ApiJsonContext.Default.LogLine)!.Task
        );
    }

    [Fact]
    public async Task Following_resumes_where_it_stopped_when_a_worker_restarts()
    {
        await using var rig = await CreateDeployedRigAsync();
        var task = rig.Store.Current.Tasks.Single(t => t.Slot == 1).Id;
        var requested = new ConcurrentQueue<TaskLogOptions>();
        rig.Worker = request =>
        {
            requested.Enqueue(((NodeCommand.ReadLogs)request).Options);
            return requested.Count switch
            {
                1 => Lines([("a", 1), ("b", 2)]),
                2 => Lines([("b", 2), ("c", 3), ("d", 3)]),
                3 => throw new WorkerConnectionException("Node n1 is not connected."),
                4 => new MemoryStream("""{"task":"worker's name","str"""u8.ToArray()),
                5 => Lines([]),
                6 => Lines([("c", 3), ("d", 3), ("e", 3), ("f", 4)]),
                _ => DuplexStream.CreatePair().One,
            };
        };

        using var response = await rig.SendAsync(HttpMethod.Get, $"/v1/tasks/{task}/logs?follow=true");
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(Ct));
        var lines = new List<string>();
        while (
            lines.LastOrDefault() != "f"
            && await reader.ReadLineAsync(Ct).AsTask().WaitAsync(TimeSpan.FromSeconds(30), Ct) is { } line
        )
            lines.Add(JsonSerializer.Deserialize(line, ApiJsonContext.Default.LogLine)!.Text);

        Assert.Equal(["a", "b", "c", "d", "e", "f"], lines);
        Assert.Equal(DateTimeOffset.UnixEpoch.AddSeconds(3), requested.ElementAt(5).Since);
    }

    [Fact]
    public async Task Following_ends_with_the_task_and_has_what_it_wrote_while_its_worker_restarted()
    {
        await using var rig = await CreateDeployedRigAsync();
        var task = rig.Store.Current.Tasks.Single(t => t.Slot == 2).Id;
        rig.Worker = request =>
            rig.Store.Current.Find(task)!.HasEnded ? Lines([("a", 1), ("last words", 5)]) : Lines([("a", 1)]);
        using var response = await rig.SendAsync(HttpMethod.Get, $"/v1/tasks/{task}/logs?follow=true");

        (await rig.SendAsync(HttpMethod.Post, "/v1/services/web/scale", """{"replicas":1}""")).Dispose();

        var text = await response.Content.ReadAsStringAsync(Ct).WaitAsync(TimeSpan.FromSeconds(30), Ct);
        Assert.Equal(
            ["a", "last words"],
            text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(l => JsonSerializer.Deserialize(l, ApiJsonContext.Default.LogLine)!.Text)
        );
    }

    [Fact]
    public async Task Logs_of_a_removed_container_are_reported_as_gone()
    {
        await using var rig = await CreateDeployedRigAsync();
        (await rig.SendAsync(HttpMethod.Post, "/v1/services/web/scale", """{"replicas":1}""")).Dispose();
        var task = rig.Store.Current.Tasks.Single(t => t.Slot == 2).Id;
        await rig.WaitUntilAsync(state => state.Find(task)!.HasEnded);
        await rig.Store.UpdateAsync(
            tx =>
            {
                var ended = tx.State.Find(task)!;
                tx.Put(ended with { Observed = ended.Observed with { IsContainerGone = true } });
            },
            Ct
        );

        using var response = await rig.SendAsync(HttpMethod.Get, $"/v1/tasks/{task}/logs");

        Assert.Equal(HttpStatusCode.Gone, response.StatusCode);
        Assert.Equal("logs_gone", (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Code);
    }

    [Fact]
    public async Task The_output_of_a_dead_task_is_read_from_its_worker_in_the_range_that_was_asked_for()
    {
        await using var rig = await CreateDeployedRigAsync();
        (await rig.SendAsync(HttpMethod.Post, "/v1/services/web/scale", """{"replicas":1}""")).Dispose();
        var task = rig.Store.Current.Tasks.Single(t => t.Slot == 2).Id;
        await rig.WaitUntilAsync(state => state.Find(task)!.HasEnded);
        var requested = new List<NodeCommand>();
        rig.Worker = request =>
        {
            requested.Add(request);
            return Lines([("last words", 5)]);
        };

        var text = await rig.Http.GetStringAsync(
            $"/v1/tasks/{task}/logs?since=2030-01-01T00:00:00Z&until=2030-01-01T01:00:00Z&tail=5",
            Ct
        );

        var request = Assert.Single(requested);
        var from = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
        Assert.Equal(
            new NodeCommand.ReadLogs(task, new TaskLogOptions(Follow: false, from, from.AddHours(1), 5)),
            request
        );
        Assert.Contains("last words", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Following_a_dead_task_returns_its_output_and_ends()
    {
        await using var rig = await CreateDeployedRigAsync();
        (await rig.SendAsync(HttpMethod.Post, "/v1/services/web/scale", """{"replicas":1}""")).Dispose();
        var task = rig.Store.Current.Tasks.Single(t => t.Slot == 2).Id;
        await rig.WaitUntilAsync(state => state.Find(task)!.HasEnded);
        rig.Worker = _ => Lines([("last words", 5)]);

        var text = await rig.Http.GetStringAsync($"/v1/tasks/{task}/logs?follow=true&tail=5", Ct);

        Assert.Single(text.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    /// <summary>S12.</summary>
    [Fact]
    public async Task Logs_and_a_shell_end_within_five_seconds_after_their_user_lost_the_role()
    {
        await using var rig = await CreateDeployedRigAsync();
        var dora = await UserTests.CreateTokenAsync(rig, "dora", "deployer");
        rig.Worker = request => request is NodeCommand.Exec ? DuplexStream.CreatePair().Item1 : Lines([("a", 1)]);
        using var logs = await rig.SendAsync(
            HttpMethod.Get,
            "/v1/stacks/shop/logs?follow=true",
            null,
            ("Authorization", dora)
        );
        var lines = await logs.Content.ReadAsStreamAsync(Ct);
        Assert.True(await lines.ReadAsync(new byte[1], Ct) > 0);
        using var shell = await rig.ConnectAsync("/v1/tasks/shop_web.1/exec", dora);

        (await rig.SendAsync(HttpMethod.Put, "/v1/users/dora", """{"roles":["viewer:other"]}"""))
            .EnsureSuccessStatusCode()
            .Dispose();

        await Task.WhenAll(
                Assert.ThrowsAnyAsync<IOException>(() => lines.CopyToAsync(Stream.Null, Ct)),
                Assert.ThrowsAsync<WebSocketException>(() => ReceiveAsync(shell))
            )
            .WaitAsync(TimeSpan.FromSeconds(5), Ct);
    }

    [Fact]
    public async Task Exec_streams_and_the_exit_code_are_forwarded()
    {
        await using var rig = await CreateDeployedRigAsync();
        var (near, far) = DuplexStream.CreatePair();
        rig.Worker = _ => near;
        var command = EchoAsync(far);
        using var socket = await rig.ConnectAsync("/v1/tasks/shop_web.1/exec");

        await SendTextAsync(socket, new ExecControlMessage(Start: new ExecRequest(["cat"], Stdin: true)));
        await socket.SendAsync("\0hello"u8.ToArray(), WebSocketMessageType.Binary, endOfMessage: true, Ct);
        var (type, bytes) = await ReceiveAsync(socket);
        await SendTextAsync(socket, new ExecControlMessage(StdinEnded: true));
        var (_, end) = await ReceiveAsync(socket);

        Assert.Equal("gantry.exec.v1", socket.SubProtocol);
        Assert.Equal((WebSocketMessageType.Binary, "\u0001hello"), (type, Encoding.UTF8.GetString(bytes)));
        Assert.Equal(7, JsonSerializer.Deserialize(end, ApiJsonContext.Default.ExecControlMessage)!.ExitCode);
        var started = await command;
        Assert.Equal(["cat"], started.Command);

        // S51: an event records who opened a shell, and in which service.
        var events = await rig.CallAsync(EventApi.List.WithQuery("type", "task.exec"));
        Assert.Equal(
            ("ann", "shop", "web"),
            (Assert.Single(events.Items).Event.Actor, events.Items[0].Event.Stack, events.Items[0].Event.Service)
        );
        Assert.Contains("'cat'", events.Items[0].Event.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_shutdown_closes_log_exec_and_watch_streams_immediately()
    {
        await using var rig = await CreateDeployedRigAsync();
        rig.Worker = _ => DuplexStream.CreatePair().One;
        using var watch = await rig.SendAsync(HttpMethod.Get, "/v1/tasks?watch=true");
        using var ofTask = await rig.SendAsync(HttpMethod.Get, "/v1/tasks/shop_web.1/logs?follow=true");
        using var ofService = await rig.SendAsync(HttpMethod.Get, "/v1/services/web/logs?follow=true");
        using var socket = await rig.ConnectAsync("/v1/tasks/shop_web.1/exec");
        await SendTextAsync(socket, new ExecControlMessage(Start: new ExecRequest(["cat"], Stdin: true)));

        // The host would cut them by itself after its shutdown timeout of 30 s.
        await rig.App.StopAsync(Ct).WaitAsync(TimeSpan.FromSeconds(20), TimeProvider.System, Ct);

        await Assert.ThrowsAnyAsync<Exception>(() => ReceiveAsync(socket));
    }

    [Fact]
    public async Task A_command_needs_a_websocket()
    {
        await using var rig = await CreateDeployedRigAsync();

        using var response = await rig.SendAsync(HttpMethod.Get, "/v1/tasks/shop_web.1/exec");

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [Fact]
    public async Task An_explanation_has_the_last_lines_of_output()
    {
        await using var rig = await CreateDeployedRigAsync();
        rig.Worker = _ => Lines([("last words", 1)]);

        var explanation = await rig.CallAsync(TaskApi.Explain.Bind("shop_web.1"));

        Assert.Equal(["last words"], explanation.LastLogLines);
        Assert.Equal("running", (await rig.CallAsync(ServiceApi.Explain.Bind("web"))).State);
    }

    [Fact]
    public async Task The_document_has_every_route()
    {
        await using var rig = await ApiRig.StartAsync();

        using var document = JsonDocument.Parse(await OpenApiDocumentBuilder.WriteAsync(rig.App.Services, Ct));

        var paths = document.RootElement.GetProperty("paths");
        var operations = paths.EnumerateObject().SelectMany(p => p.Value.EnumerateObject()).ToList();
        Assert.True(operations.Count >= 34, $"{operations.Count} operations");
        Assert.All(operations, o => Assert.False(string.IsNullOrEmpty(o.Value.GetProperty("summary").GetString())));
        var deploy = paths.GetProperty("/v1/stacks/{name}").GetProperty("put");
        Assert.True(deploy.TryGetProperty("requestBody", out _));
        Assert.Contains(deploy.GetProperty("parameters").EnumerateArray(), p =>
            p.GetProperty("name").GetString() == "dryRun"
        );
    }

    private static async Task<ApiRig> CreateDeployedRigAsync()
    {
        var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", "services: {web: {image: web:1, deploy: {replicas: 2}}}")).Dispose();
        await rig.WhenInServiceAsync("shop", 2);
        return rig;
    }

    private static MemoryStream Lines(IEnumerable<(string Text, int Second)> lines) =>
        new(
            Encoding.UTF8.GetBytes(
                string.Concat(
                    lines.Select(l =>
                        JsonSerializer.Serialize(
                            new LogLine(
                                "worker's name",
                                "stdout",
                                DateTimeOffset.UnixEpoch.AddSeconds(l.Second),
                                l.Text
                            ),
                            ApiJsonContext.Default.LogLine
                        ) + "\n"
                    )
                )
            )
        );

    private static async Task<ExecRequest> EchoAsync(Stream worker)
    {
        var request = JsonSerializer
            .Deserialize(
                (await ExecFrame.ReadFromAsync(worker, Ct))!.Value.Payload.Span,
                ApiJsonContext.Default.ExecControlMessage
            )!
            .Start!;
        while (await ExecFrame.ReadFromAsync(worker, Ct) is { Channel: ExecChannel.Stdin } typed)
            await new ExecFrame(ExecChannel.Stdout, typed.Payload).WriteToAsync(worker, Ct);
        await new ExecFrame(
            ExecChannel.Control,
            JsonSerializer.SerializeToUtf8Bytes(
                new ExecControlMessage(ExitCode: 7),
                ApiJsonContext.Default.ExecControlMessage
            )
        ).WriteToAsync(worker, Ct);
        return request;
    }

    private static Task SendTextAsync(WebSocket socket, ExecControlMessage control) =>
        socket.SendAsync(
            JsonSerializer.SerializeToUtf8Bytes(control, ApiJsonContext.Default.ExecControlMessage),
            WebSocketMessageType.Text,
            endOfMessage: true,
            Ct
        );

    private static async Task<(WebSocketMessageType, byte[])> ReceiveAsync(WebSocket socket)
    {
        var buffer = new byte[4_096];
        var part = await socket.ReceiveAsync(buffer, Ct);
        return (part.MessageType, buffer[..part.Count]);
    }
}
