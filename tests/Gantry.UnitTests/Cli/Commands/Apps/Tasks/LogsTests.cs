using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Apps.Tasks;

public sealed class LogsTests
{
    [Fact]
    public async Task Stack_logs_keep_their_output_stream()
    {
        await using var server = new ScriptedServer();
        server
            .Json(
                "GET /v1/stacks/shop/services",
                Canned.List(Canned.Service(), Canned.Service("db") with { Id = ServiceId.Parse("tttttttttttttttt") }),
                ApiJsonContext.Default.ListResponseServiceItem
            )
            .Raw(
                "GET /v1/stacks/shop/logs",
                Lines(
                    Line("shop_web.1", 1, "one"),
                    Line("shop_db.1", 2, "two"),
                    Line("shop_db.1", 3, "three", "stderr"),
                    Line("shop_web.1", 4, "four \u001b[31mred\u001b[0m")
                )
            );

        var result = await new CliRun(server).RunAsync("logs", "shop");

        Assert.Equal("shop_web.1 | one\nshop_db.1  | two\nshop_web.1 | four red\n", result.Out);
        Assert.Equal("shop_db.1  | three\n", result.Error);
    }

    [Fact]
    public async Task One_task_needs_no_prefix_and_the_range_is_asked_for_in_absolute_times()
    {
        await using var server = new ScriptedServer();
        server.Raw(
            "GET /v1/tasks/shop_web.1/logs?follow=true&since=2029-12-31T23%3A50%3A00.0000000Z&tail=5",
            Lines(Line("shop_web.1", 1, "one"))
        );

        var result = await new CliRun(server).RunAsync(
            "logs",
            "shop_web.1",
            "-f",
            "--since",
            "10m",
            "--tail",
            "5",
            "-t"
        );

        Assert.Equal("2030-01-01T00:00:01.000000Z one\n", result.Out);
    }

    [Fact]
    public async Task A_colour_for_each_task_on_a_terminal()
    {
        await using var server = new ScriptedServer();
        server
            .Json("GET /v1/services/web", Canned.Service(), ApiJsonContext.Default.ServiceItem)
            .Raw(
                "GET /v1/services/ssssssssssssssss/logs",
                Lines(Line("shop_web.1", 1, "a"), Line("shop_web.2", 2, "b"))
            );

        var result = await new CliRun(server) { IsTerminal = true }.RunAsync("logs", "web");

        Assert.Equal("\e[36mshop_web.1\e[0m | a\n\e[33mshop_web.2\e[0m | b\n", result.Out);
    }

    [Fact]
    public async Task Garbage_collected_logs_are_reported_with_their_removal_time()
    {
        await using var server = new ScriptedServer();
        server.Problem(
            "GET /v1/tasks/shop_web.1/logs",
            410,
            "logs_gone",
            "The container of shop_web.1 was removed at 10:32."
        );

        var result = await new CliRun(server).RunAsync("logs", "shop_web.1");

        Assert.Equal(
            (9, "error: The container of shop_web.1 was removed at 10:32.\n"),
            (result.ExitCode, result.Error)
        );
    }

    [Fact]
    public async Task Output_that_is_missing_is_named_and_the_rest_is_shown()
    {
        await using var server = new ScriptedServer();
        server
            .Json("GET /v1/services/web", Canned.Service(), ApiJsonContext.Default.ServiceItem)
            .Raw(
                "GET /v1/services/ssssssssssssssss/logs",
                Lines(Line("shop_web.1", 1, "one"), Line("shop_web.2", 2, "node-2 is away.", "gantry"))
            );

        var result = await new CliRun(server).RunAsync("logs", "web");

        Assert.Equal(
            (12, "shop_web.1 | one\n", "error: Some logs of shop_web.2 are missing: node-2 is away.\n"),
            (result.ExitCode, result.Out, result.Error)
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData(" --follow")]
    public async Task An_unreadable_service_does_not_hide_the_logs_of_others(string follow)
    {
        await using var server = new ScriptedServer();
        var query = follow.Length > 0 ? "?follow=true" : "";
        server
            .Json(
                "GET /v1/stacks/shop/services",
                Canned.List(Canned.Service(), Canned.Service("db") with { Id = ServiceId.Parse("tttttttttttttttt") }),
                ApiJsonContext.Default.ListResponseServiceItem
            )
            .Raw(
                $"GET /v1/stacks/shop/logs{query}",
                Lines(Line("shop_db", 0, "node-2 is away.", "gantry"), Line("shop_web.1", 1, "one"))
            );

        var result = await new CliRun(server).RunAsync($"logs shop{follow}".Split(' '));

        Assert.Equal(
            (12, "shop_web.1 | one\n", "error: Some logs of shop_db are missing: node-2 is away.\n"),
            (result.ExitCode, result.Out, result.Error)
        );
    }

    [Fact]
    public async Task The_command_fails_if_no_logs_are_available()
    {
        await using var server = new ScriptedServer();
        server.Raw("GET /v1/tasks/shop_web.1/logs", Lines(Line("shop_web.1", 2, "node-2 is away.", "gantry")));

        Assert.Equal(1, (await new CliRun(server).RunAsync("logs", "shop_web.1")).ExitCode);
    }

    [Fact]
    public async Task Lines_can_be_shown_bare_and_raw()
    {
        await using var server = new ScriptedServer();
        server
            .Json("GET /v1/services/web", Canned.Service(), ApiJsonContext.Default.ServiceItem)
            .Raw("GET /v1/services/ssssssssssssssss/logs", Lines(Line("shop_web.1", 1, "\u001b[31mred")));
        var run = new CliRun(server);

        Assert.Equal("red\n", (await run.RunAsync("logs", "web", "--no-prefix")).Out);
        Assert.Equal("shop_web.1 | \u001b[31mred\n", (await run.RunAsync("logs", "web", "--raw")).Out);
    }

    private static LogLine Line(string task, int second, string text, string stream = "stdout") =>
        new(task, stream, Canned.Now.AddSeconds(second), text);

    private static string Lines(params LogLine[] lines) =>
        "HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\n\r\n"
        + string.Concat(lines.Select(l => JsonSerializer.Serialize(l, ApiJsonContext.Default.LogLine) + "\n"));
}
