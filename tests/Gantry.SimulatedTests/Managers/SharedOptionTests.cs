using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Access.SingleSignOn;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Model.Api;
using Gantry.Nodes.Settings;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Managers;

/// <summary>Sign-on and the ACME server do not change because another manager leads.</summary>
public sealed class SharedOptionTests
{
    private static readonly OidcSettings Provider = new(
        "https://id.test",
        "gantry",
        "secret",
        ["email"],
        "email",
        "groups"
    );

    [Fact]
    public async Task Sign_on_outlives_the_manager_that_was_started_with_it()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await RestartAsync(cluster, "one", settings => settings with { Oidc = Provider });
        await cluster.RunAsync("node promote two three");

        await cluster.RunAsync("cluster transfer-leader two");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.True(await HasSignOnAsync(cluster, "two"));
        Assert.Empty(await cluster.ListConditionsAsync());

        await cluster.RunAsync("node demote one three", on: cluster["two"]);
        await RestartAsync(cluster, "two", settings => settings);
        Assert.True(await HasSignOnAsync(cluster, "two"));
    }

    [Theory]
    [InlineData("--oidc-*")]
    [InlineData("--acme-*")]
    [InlineData("--secrets-passphrase-file")]
    public async Task A_node_with_other_options_is_not_promoted(string option)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await RestartAsync(cluster, "two", settings => option switch
            {
                "--oidc-*" => settings with { Oidc = Provider },
                "--acme-*" => settings with { Acme = new AcmeSettings(new Uri("https://ca.test/dir")) },
                _ => settings with { SecretsPassphrase = "correct horse battery" },
            });

        var refused = await cluster.TryRunAsync("node promote two three");

        Assert.NotEqual(ExitCode.Ok, refused.ExitCode);
        Assert.Contains(option, refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_later_change_on_a_follower_is_a_condition_until_it_leads()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        foreach (var provider in new[] { Provider, null })
        {
            await RestartAsync(cluster, "two", settings => settings with { Oidc = provider });
            Assert.Equal(["options_differ two Restarted"], await cluster.ListConditionsAsync());

            await cluster.RunAsync("cluster transfer-leader two");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
            await cluster.RunAsync("cluster transfer-leader one");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

            Assert.Equal(provider is not null, await HasSignOnAsync(cluster, "one"));
            Assert.Empty(await cluster.ListConditionsAsync());
        }
    }

    private static async Task RestartAsync(
        TestCluster cluster,
        string name,
        Func<ServerSettings, ServerSettings> change
    )
    {
        await cluster[name].StopAsync();
        cluster[name].Settings = change(cluster[name].Settings);
        await cluster[name].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
    }

    private static async Task<bool> HasSignOnAsync(TestCluster cluster, string name) =>
        (await cluster.CallAsync<LoginMethods>(LoginApi.GetMethods, cluster[name])).Sso;
}
