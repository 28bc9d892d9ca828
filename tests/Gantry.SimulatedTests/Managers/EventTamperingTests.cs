using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Store.Sqlite;

namespace Gantry.SimulatedTests.Managers;

/// <summary>Attempts to hide or forge events.</summary>
public sealed class EventTamperingTests
{
    /// <summary>S50: an attacker with access to the store's file deletes the events of their actions.</summary>
    [Fact]
    public async Task Audit_verify_detects_an_event_deleted_from_the_database()
    {
        await using var cluster = await TestCluster.StartAsync();
        var server = cluster["one"];

        // Keep the node's initial events from appearing between the user events.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        foreach (var user in (string[])["ana", "eve", "zoe"])
            await cluster.RunAsync($"user create {user} --role viewer --no-password");
        await server.StopAsync();
        await server.StartAsync();
        Assert.StartsWith("All ", (await cluster.RunAsync("audit verify")).Out, StringComparison.Ordinal);
        await server.StopAsync();

        using (var database = SqliteDatabase.Open(Path.Combine(server.Settings.DataDirectory, "state.db")))
            Assert.Equal(1, database.Execute("DELETE FROM events WHERE value LIKE '%created user eve%'"));

        await server.StartAsync();
        var found = await cluster.RunAsync("audit verify", ExitCode.Error);
        Assert.Matches("missing: one or more events between .*created user ana.* and .*created user zoe", found.Error);
    }

    /// <summary>S41.</summary>
    [Fact]
    public async Task A_name_with_line_breaks_cannot_forge_an_event()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync("user create eve --role viewer --no-password");

        await cluster.RunAsync("token create 'first\r\nforged-name\u001b[2K' --user eve");
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:runs'}}",
            "--message 'first\r\nforged-message\u001b[2K'"
        );

        foreach (var format in (string[])["", "-o json"])
        {
            var events = (await cluster.RunAsync($"events --since 1h --until 0s {format}")).Out;
            Assert.All(["forged-name", "forged-message"], text =>
                Assert.Contains(text, events, StringComparison.Ordinal)
            );
            Assert.DoesNotContain(events, c => c is '\r' or '\u001b');
            Assert.All(events.Split('\n').Where(line => line.Contains("forged", StringComparison.Ordinal)), line =>
                Assert.Contains("first", line, StringComparison.Ordinal)
            );
        }
    }
}
