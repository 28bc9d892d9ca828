using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry ca</c></summary>
public sealed class CaCommandTests
{
    private const string Rotate = "POST /v1/ca/rotate";
    private static readonly DateTimeOffset Until = new(2036, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly CaItem Over = new("bbbb", Until, null);

    [Fact]
    public async Task Rotate_lists_pending_nodes_until_every_node_has_the_new_CA()
    {
        await using var server = new ScriptedServer();
        server
            .Json(Rotate, Under(0, "n1", "n2"), ApiJsonContext.Default.CaItem)
            .Json("GET /v1/ca", Under(1, "n2"), ApiJsonContext.Default.CaItem)
            .Json("GET /v1/ca", Over, ApiJsonContext.Default.CaItem);

        var result = await RunAdvancingClockAsync(new CliRun(server), "ca", "rotate");

        Assert.Equal(
            (
                0,
                "0 of 2 nodes use the new CA, not updated yet: n1, n2\n1 of 2 nodes use the new CA, not updated yet: n2\nCA rotated: bbbb\n"
            ),
            (result.ExitCode, result.Out)
        );
    }

    [Fact]
    public async Task On_timeout_rotate_lists_pending_nodes_and_explains_how_to_finish()
    {
        await using var server = new ScriptedServer();
        server
            .Json(Rotate, Under(1, "n2"), ApiJsonContext.Default.CaItem)
            .Json("GET /v1/ca", Under(1, "n2"), ApiJsonContext.Default.CaItem);

        var result = await RunAdvancingClockAsync(new CliRun(server), "ca", "rotate", "--timeout", "90s");

        Assert.Equal(5, result.ExitCode);
        Assert.Equal(
            """
            error: Timed out after 90s: some nodes still use the old CA. The rotation continues in the background.
              n2: down
            hint: To keep waiting, run gantry ca rotate. To finish without these nodes, run gantry ca rotate --finish.

            """,
            result.Error
        );
    }

    [Theory]
    [InlineData("ca rotate --detach", "", "gantry ca inspect")]
    [InlineData("ca rotate --dry-run", "?dryRun=true", "bbbb.*n2")]
    [InlineData("ca rotate --finish --dry-run", "?dryRun=true", "n2")]
    public async Task Rotate_without_waiting_sends_one_request(string line, string query, string values)
    {
        await using var server = new ScriptedServer();
        server.Json($"{Rotate}{query}", Under(0, "n2"), ApiJsonContext.Default.CaItem);

        var result = await new CliRun(server).RunAsync(line.Split(' '));

        Assert.Matches(values, result.Out);
        Wording.Check(result.Out);
        Assert.Equal(
            $"{{\"finish\":{(line.Contains("--finish", StringComparison.Ordinal) ? "true" : "false")}}}",
            Assert.Single(server.Requests).Body
        );
    }

    [Fact]
    public async Task Inspect_shows_the_CA_and_the_pending_nodes()
    {
        await using var server = new ScriptedServer();
        server.Json("GET /v1/ca", Under(1, "n2"), ApiJsonContext.Default.CaItem);

        var result = await new CliRun(server).RunAsync("ca", "inspect");

        Assert.Equal(
            """
            ca bbbb
            valid until 2036-01-01 00:00:00Z
            replaces aaaa, started by ana 2 minutes ago
            1 of 2 nodes use the new CA, not updated yet: n2

            NOT UPDATED   STATE
            n2            down

            """,
            result.Out
        );
    }

    private static CaItem Under(int following, params string[] missing) =>
        new(
            "bbbb",
            Until,
            new CaRotationItem(
                "aaaa",
                Canned.Now.AddMinutes(-2),
                "ana",
                IsFinishing: false,
                following,
                [
                    .. missing.Select(name => new CaRotationPendingNode(
                        NodeId.Parse("nnnnnnnnnnnnnnnn"),
                        name,
                        NodeState.Down
                    )),
                ]
            )
        );

    // Each look at the server is due in half a second of the test's clock.
    private static async Task<CliResult> RunAdvancingClockAsync(CliRun run, params string[] line)
    {
        var running = run.RunAsync(line);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        while (!running.IsCompleted)
        {
            run.Time.Advance(TimeSpan.FromMilliseconds(500));
            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }

        return await running;
    }
}
