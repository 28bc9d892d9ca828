using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Observe.Events;

public sealed class EventsTests
{
    [Fact]
    public async Task The_server_filters_by_type_before_applying_the_limit()
    {
        await using var server = new ScriptedServer();
        server.Json(
            "GET /v1/events?type=stack.deployed%2Cnode.&limit=1",
            List(Event("stack.deployed", "shop")),
            ApiJsonContext.Default.ListResponseEventItem
        );

        var result = await new CliRun(server).RunAsync(
            "events",
            "-n",
            "1",
            "--filter",
            "type=stack.deployed",
            "--filter",
            "type=node.",
            "--format",
            "{{.Type}}"
        );

        Assert.Equal("stack.deployed\n", result.Out);
    }

    [Fact]
    public async Task Other_filters_also_apply_before_the_limit()
    {
        await using var server = new ScriptedServer();
        var all = List(
            Event("stack.deployed", "blog"),
            Event("stack.removed", "shop"),
            Event("stack.deployed", "shop"),
            Event("task.failed", "blog")
        );
        server.Json("GET /v1/events?limit=10000", all, ApiJsonContext.Default.ListResponseEventItem);

        var result = await new CliRun(server).RunAsync(
            "events",
            "-n",
            "1",
            "--filter",
            "stack=shop",
            "--format",
            "{{.Type}}"
        );

        Assert.Equal("stack.deployed\n", result.Out);
    }

    [Fact]
    public async Task Verify_reports_success_in_one_sentence()
    {
        await using var server = new ScriptedServer();
        server.Json(
            "GET /v1/audit/verification",
            new EventIntegrityReport(12, Canned.Now, Canned.Now.AddMinutes(1), []),
            ApiJsonContext.Default.EventIntegrityReport
        );

        var result = await new CliRun(server).RunAsync("audit", "verify");

        Assert.Equal(0, result.ExitCode);
        Assert.StartsWith("All 12 events from ", result.Out, StringComparison.Ordinal);
        Assert.Single(result.Out.TrimEnd().Split('\n'));
    }

    [Theory]
    [InlineData(EventLogTamperingKind.Missing, "missing: one or more events between ")]
    [InlineData(EventLogTamperingKind.Changed, "changed: ")]
    [InlineData(EventLogTamperingKind.Added, "added: ")]
    [InlineData(EventLogTamperingKind.Unproven, "unverified: events between ")]
    public async Task Verify_names_what_is_wrong_and_exits_with_1(EventLogTamperingKind kind, string line)
    {
        await using var server = new ScriptedServer();
        var problem = new EventLogTampering(kind, Event("stack.deployed", "shop"), Event("stack.removed", "shop"))
        {
            Stored = kind is EventLogTamperingKind.Changed or EventLogTamperingKind.Added
                ? Event("stack.stopping", "shop")
                : null,
        };
        server.Json(
            "GET /v1/audit/verification",
            new EventIntegrityReport(12, Canned.Now, Canned.Now, [problem]),
            ApiJsonContext.Default.EventIntegrityReport
        );

        var result = await new CliRun(server).RunAsync("audit", "verify");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(line, result.Error, StringComparison.Ordinal);
        Assert.Contains("stack.deployed (It happened) and ", result.Error, StringComparison.Ordinal);
        Assert.Equal(1, (await new CliRun(server).RunAsync("audit", "verify", "-o", "json")).ExitCode);
    }

    private static EventItem Event(string type, string stack) =>
        new("1.7", new ClusterEvent(Canned.Now, type, "It happened.") { Stack = stack });

    private static ListResponse<EventItem> List(params EventItem[] events) => new([.. events], "1.7");
}
