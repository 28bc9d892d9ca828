using Gantry.Backup.Archive;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.SimulatedTests.Sources;

namespace Gantry.SimulatedTests.Managers;

/// <summary>The stored tokens of the built-in administrator, which clients get over SSH.</summary>
public sealed class AdminClientTokenTests
{
    private const string Create = "token create laptop --user admin";

    [Fact]
    public async Task It_ends_after_ninety_days_without_use_and_is_never_announced()
    {
        await using var cluster = await TestCluster.StartAsync();
        var token = (await cluster.RunAsync(Create)).Out.Trim();

        for (var uses = 0; uses < 3; uses++)
        {
            cluster.Client["GANTRY_TOKEN"] = token;
            await cluster.RunAsync($"user create u{uses} --role viewer --no-password");
            await cluster.RunAsync($"user rm u{uses}");
            cluster.Client["GANTRY_TOKEN"] = "";
            await cluster.SkipAsync(TimeSpan.FromDays(89));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
            Assert.DoesNotContain(await cluster.ListConditionsAsync(), text =>
                text.StartsWith("token", StringComparison.Ordinal)
            );
        }

        await cluster.SkipAsync(TimeSpan.FromDays(2));
        cluster.Client["GANTRY_TOKEN"] = token;
        var refused = await cluster.RunAsync("stack ls", ExitCode.Unauthorised);
        Assert.Contains("gantry cluster init", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_is_listed_and_revoked_apart_from_the_permanent_token()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2, managers: 2);
        var token = (await cluster.RunAsync(Create, on: cluster["two"])).Out.Trim();

        var listed = await cluster.ListAsync<UserCredentialItem>("token ls");
        Assert.Equal([("admin", true), ("laptop", false)], listed.Select(item => (item.Name, item.IsAdminToken)));
        Assert.Empty(await cluster.ListAsync<UserItem>("user ls"));

        await cluster.RunAsync("token revoke admin");
        cluster.Client["GANTRY_TOKEN"] = token;
        await cluster.RunAsync("token revoke laptop");
        await cluster.RunAsync("stack ls", ExitCode.Unauthorised);
    }

    [Fact]
    public async Task Only_the_socket_creates_one_and_it_has_no_limits()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync($"{Create} --role viewer", ExitCode.Error);
        await cluster.RunAsync("key create laptop --user admin", ExitCode.Error);
        await cluster.RunAsync("user create ana --role admin --no-password");
        string[] tokens =
        [
            (await cluster.RunAsync(Create)).Out,
            (await cluster.RunAsync("token create own --user ana")).Out,
        ];

        foreach (var token in tokens)
        {
            cluster.Client["GANTRY_TOKEN"] = token.Trim();
            await cluster.RunAsync(Create, ExitCode.Unauthorised);
        }
    }

    [Fact]
    public async Task A_source_that_it_has_set_up_deploys_after_its_end()
    {
        await using var shop = await FollowedShop.StartAsync();
        var token = (await shop.Cluster.RunAsync(Create)).Out.Trim();
        Assert.Equal(ExitCode.Ok, (await shop.TryRunAsAsync(token, shop.Follow)).ExitCode);

        await shop.Cluster.SkipAsync(TimeSpan.FromDays(91));
        await shop.PollAsync();
        await shop.PushAsync("v2");
        await shop.PollAsync();

        shop.AssertRuns("v2");
    }

    [Fact]
    public async Task A_copy_of_the_cluster_does_not_accept_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        var token = (await cluster.RunAsync(Create)).Out.Trim();
        var (backup, copy) = (await cluster.BackUpAsync(), cluster.AddMachine());
        cluster.WriteFile("key", (await cluster.RunAsync("backup key")).Out);

        await copy.StartAsync(backup, RecoveryKey.ReadFile(cluster.GetClientPath("key")), asCopy: true);

        cluster.Client["GANTRY_TOKEN"] = token;
        await cluster.RunAsync("stack ls", on: cluster["one"]);
        await cluster.RunAsync("stack ls", ExitCode.Unauthorised, on: copy);
    }
}
