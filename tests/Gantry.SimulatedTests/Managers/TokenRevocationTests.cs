using Gantry.Backup.Archive;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Managers;

/// <summary>What outlasts the revocation of a token.</summary>
public sealed class TokenRevocationTests
{
    private const string Permanent = "a-permanent-token-of-the-first-start";

    [Fact]
    public async Task A_script_gets_the_command_for_all_that_a_token_has_created()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync("token revoke child");

        var revoked = await cluster.RunAsync("token revoke admin");

        Assert.Equal(["other", "parent", "grandchild"], await ListNamesAsync(cluster));
        var message = (await cluster.ListAsync<EventItem>("audit ls")).Single(item =>
            item.Event.Message.Contains("revoked admin", StringComparison.Ordinal)
        );
        Assert.Matches("parent of ana .*grandchild of ana", message.Event.Message);
        await cluster.RunAsync(revoked.Error.Split(": gantry ")[^1].Trim());
        Assert.Equal(["other"], await ListNamesAsync(cluster));
    }

    [Theory]
    [InlineData("parent", "y", "admin other")]
    [InlineData("parent", "n", "admin other child grandchild")]
    [InlineData("admin", "y", "other")]
    public async Task A_terminal_asks_also_if_the_client_uses_one_of_them(string token, string answer, string kept)
    {
        await using var cluster = await StartAsync(staysLoggedIn: true);

        (cluster.Client.IsTerminal, cluster.Client.Input) = (true, $"{answer}\n");
        await cluster.RunAsync($"token revoke {token}");

        (cluster.Client.IsTerminal, cluster.Client["GANTRY_TOKEN"]) = (false, "");
        Assert.Equal(kept.Split(' '), await ListNamesAsync(cluster));
    }

    [Fact]
    public async Task A_restore_names_the_token_that_it_brings_back()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync("token create leaked --role viewer");
        var backup = await cluster.BackUpAsync();
        cluster.WriteFile("key", (await cluster.RunAsync("backup key")).Out);
        await cluster.RunAsync("token revoke leaked");
        cluster["two"].PowerOff();
        await cluster["one"].StopAsync();

        await cluster["one"].StartAsync(backup, RecoveryKey.ReadFile(cluster.GetClientPath("key")));
        var confirmed = await cluster.RunAsync("cluster confirm-restore --force --yes");

        Assert.Contains("leaked of leaked", confirmed.Error, StringComparison.Ordinal);
        var audited = await cluster.ListAsync<EventItem>("audit ls");
        var restored = Assert.Single(audited, item => item.Event.Type == EventType.CredentialRestored);
        Assert.Contains("leaked of leaked", restored.Event.Message, StringComparison.Ordinal);
    }

    /// <summary>The admin token creates <c>parent</c>, that <c>child</c>, and that <c>grandchild</c>. The socket creates <c>other</c>.</summary>
    /// <param name="staysLoggedIn">The client keeps using <c>child</c>.</param>
    private static async Task<TestCluster> StartAsync(bool staysLoggedIn = false)
    {
        var cluster = new TestCluster();
        var node = cluster.AddMachine();
        node.Settings = node.Settings with { Administrator = node.Settings.Administrator with { Token = Permanent } };
        await node.StartAsync();
        await cluster.RunAsync("user create ana --role admin --no-password");
        await cluster.RunAsync("token create other --user ana");
        var token = Permanent;
        foreach (var name in (string[])["parent", "child", "grandchild"])
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            cluster.Client["GANTRY_TOKEN"] = token;
            token = (await cluster.RunAsync($"token create {name} --user ana")).Out.Trim();
        }

        if (!staysLoggedIn)
            cluster.Client["GANTRY_TOKEN"] = "";
        return cluster;
    }

    private static async Task<List<string>> ListNamesAsync(TestCluster cluster) =>
        [.. (await cluster.ListAsync<UserCredentialItem>("token ls")).Select(item => item.Name)];
}
