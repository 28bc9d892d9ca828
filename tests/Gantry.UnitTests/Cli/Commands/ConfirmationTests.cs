using Gantry.Model.Api;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands;

/// <summary>Tests confirmation prompts and the output before them.</summary>
public sealed class ConfirmationTests
{
    private const string Put = "PUT /v1/stacks/shop";

    [Fact]
    public async Task The_question_before_a_removal_follows_the_plan_and_the_effects()
    {
        await using var server = new ScriptedServer();
        var plan = Canned.Answer(Canned.Change(PlannedChangeType.Remove)).WithWarnings("web is down meanwhile");
        var review = ChangeReview.Destructive("shop", "Its volume stays.") with { Change = plan };
        server.Json("DELETE /v1/stacks/shop?dryRun=true", review, ApiJsonContext.Default.ChangeReview);

        var result = await new CliRun(server)
        {
            IsTerminal = true,
            Input = "n\n",
            ["NO_COLOR"] = "1",
        }.RunAsync("stack", "rm", "shop");

        Assert.Contains("  ! web is down meanwhile\nPlan: ", result.Out);
        Assert.Contains("Its volume stays.", result.Error);
    }

    [Fact]
    public async Task The_plan_shown_for_confirmation_includes_its_warnings()
    {
        await using var server = new ScriptedServer();
        await server.WriteComposeAsync();
        server.Json(
            $"{Put}?dryRun=true",
            Canned.Answer(Canned.Change(PlannedChangeType.Replace)).WithWarnings("web is down meanwhile"),
            ApiJsonContext.Default.StackChangeResponse
        );

        var result = await new CliRun(server)
        {
            IsTerminal = true,
            Input = "n\n",
            ["NO_COLOR"] = "1",
        }.RunAsync("deploy", "shop");

        Assert.Contains("  ! web is down meanwhile\nPlan: ", result.Out);
    }

    [Fact]
    public async Task Once_confirmed_only_new_warnings_are_reported()
    {
        await using var server = new ScriptedServer();
        await server.WriteComposeAsync();
        var seen = Canned.Answer(Canned.Change(PlannedChangeType.Replace)).WithWarnings("web is down meanwhile");
        server
            .Json($"{Put}?dryRun=true", seen, ApiJsonContext.Default.StackChangeResponse)
            .Json(
                Put,
                seen.WithWarnings([.. seen.Warnings, "db is down too"]),
                ApiJsonContext.Default.StackChangeResponse
            );

        var result = await new CliRun(server)
        {
            IsTerminal = true,
            Input = "y\n",
            ["NO_COLOR"] = "1",
        }.RunAsync("deploy", "shop", "--detach");

        Assert.Equal("Stack shop on this machine, from compose.yaml\nwarning: db is down too\n", result.Error);
    }

    [Fact]
    public async Task Removing_a_stack_without_a_terminal_needs_yes()
    {
        await using var server = new ScriptedServer();
        server
            .Json(
                "DELETE /v1/stacks/shop?dryRun=true",
                ChangeReview.Destructive("shop"),
                ApiJsonContext.Default.ChangeReview
            )
            .Json(
                "DELETE /v1/stacks/shop?volumes=true",
                Canned.Answer(Canned.Change(PlannedChangeType.Remove)),
                ApiJsonContext.Default.StackChangeResponse
            );
        var run = new CliRun(server);

        var rejected = await run.RunAsync("stack", "rm", "shop");
        var done = await run.RunAsync("stack", "rm", "shop", "--yes", "--volumes", "-d", "-q");

        Assert.Equal(
            (
                2,
                "error: Remove stack shop? Cannot ask for confirmation without a terminal.\nhint: Confirm with --yes.\n"
            ),
            (rejected.ExitCode, rejected.Error)
        );
        Assert.Equal((0, "dddddddddddddddd\n"), (done.ExitCode, done.Out));
    }

    // As the server tells what is wrong in a compose file: the line, with a caret below the place.
    [Fact]
    public async Task A_multiline_warning_keeps_its_line_breaks()
    {
        await using var server = new ScriptedServer();
        await server.WriteComposeAsync();
        var seen = Canned
            .Answer(Canned.Change(PlannedChangeType.Replace))
            .WithWarnings("a.yaml:1:3: not so\n  1 | a: b\n    |    ^\e[2J");
        server
            .Json($"{Put}?dryRun=true", seen, ApiJsonContext.Default.StackChangeResponse)
            .Json(Put, seen, ApiJsonContext.Default.StackChangeResponse);

        var requested = await new CliRun(server)
        {
            IsTerminal = true,
            Input = "n\n",
            ["NO_COLOR"] = "1",
        }.RunAsync("deploy", "shop");
        var reported = await new CliRun(server).RunAsync("deploy", "shop", "--yes", "--detach");

        Assert.Contains("  ! a.yaml:1:3: not so\n      1 | a: b\n        |    ^\nPlan: ", requested.Out);
        Assert.Equal(
            "Stack shop on this machine, from compose.yaml\nwarning: a.yaml:1:3: not so\n    1 | a: b\n      |    ^\n",
            reported.Error
        );
    }
}
