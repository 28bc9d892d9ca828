using Gantry.Cli.Output;
using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;
using Gantry.Manager.State.Sqlite;

namespace Gantry.ClusterTests.Faults;

/// <summary>S50: an attacker with access to the store's file deletes the events of their actions.</summary>
[Trait(Area.Name, Area.Managers)]
public sealed class ChangedEventsTests(LocalEngine engine)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Event_verify_detects_an_event_deleted_from_the_database()
    {
        await using var server = await ServerProcess.StartAsync(engine, Ct);

        // Keep the node's initial events from appearing between the user events.
        await server.WaitForLocalNodeAsync(Ct);
        foreach (var user in (string[])["ana", "eve", "zoe"])
            (await RunGantryAsync(server, "user", "create", user, "--role", "viewer", "--no-password")).ExpectSuccess();
        await server.TerminateAsync(Ct);
        await server.StartAgainAsync(Ct);
        Assert.StartsWith(
            "All ",
            (await RunGantryAsync(server, "event", "verify")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        await server.TerminateAsync(Ct);

        SqliteLibraryLoader.EnsureLoaded();
        using (var database = SqliteDatabase.Open(Path.Combine(server.DataDirectory, "state.db")))
        {
            var deleted = database.Execute("DELETE FROM events WHERE value LIKE '%created user eve%'");
            Assert.Equal(1, deleted);
        }

        await server.StartAgainAsync(Ct);
        var found = (await RunGantryAsync(server, "event", "verify")).Expect(ExitCode.Error);
        Assert.Matches("missing: one or more events between .*created user ana.* and .*created user zoe", found.Errors);
    }

    private static Task<CommandOutcome> RunGantryAsync(ServerProcess server, params string[] args) =>
        new GantryCommand(server.Folder).RunAsync(Ct, [.. args, "--host", $"unix://{server.SocketPath}"]);
}
