using System.Text;
using System.Text.RegularExpressions;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>The registry logins that deploys send, such as the short-lived tokens of CI jobs.</summary>
public sealed class RegistryLoginTests
{
    [Fact]
    public async Task Each_deploy_renews_the_login_of_its_stack_which_no_other_stack_uses()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        foreach (var job in (string[])["v1", "v2"])
        {
            cluster["two"].Engine.Logins = new Dictionary<string, string> { ["ci"] = job };
            LogIn(cluster, $"ci:{job}");
            await cluster.DeployAsync("shop", Compose(job));
        }

        cluster.WriteFile("config.json", "{}");
        await cluster.DeployAsync("blog", Compose("v3"), exitCode: ExitCode.DeploymentFailed);
        Assert.Equal(
            ["shop@docker.io"],
            (await cluster.ListAsync<RegistryItem>("registry ls")).Select(login => login.Host)
        );
        Assert.Equal(2, Regex.Count((await cluster.RunAsync("audit ls --type registry")).Out, "registry.login"));
        await cluster.RunAsync("stack rm shop --yes");
        Assert.Empty(await cluster.ListAsync<RegistryItem>("registry ls"));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Expired_logins_do_not_block_a_public_image(bool ofStack, bool ofCluster)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        cluster.Client.Input = "old";
        if (ofCluster)
            await cluster.RunAsync("registry login docker.io --username ops --password-stdin");
        if (ofStack)
            LogIn(cluster, "ci:old");
        await cluster.DeployAsync("shop", Compose("v1"));
        foreach (var node in cluster.Nodes)
        {
            node.Engine.Logins = new Dictionary<string, string>();
            node.Engine.HasPublicImages = true;
        }

        cluster.WriteFile("config.json", "{}");
        await cluster.DeployAsync("shop", Compose("v2"));

        var redeploy = await cluster.RunAsync("stack redeploy shop");
        Assert.DoesNotContain("Could not resolve", redeploy.Out + redeploy.Error, StringComparison.Ordinal);
    }

    private static string Compose(string tag) =>
        "services: {web: {image: 'sim:" + tag + "', deploy: {placement: {constraints: [node.name == two]}}}}";

    private static void LogIn(TestCluster cluster, string login)
    {
        cluster.Client["DOCKER_CONFIG"] = cluster.Client.WorkingDirectory;
        var auth = Convert.ToBase64String(Encoding.UTF8.GetBytes(login));
        cluster.WriteFile("config.json", $$"""{"auths": {"https://index.docker.io/v1/": {"auth": "{{auth}}"} } }""");
    }
}
