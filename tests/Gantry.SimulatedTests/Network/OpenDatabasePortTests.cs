using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Network;

/// <summary>Which published ports everyone can reach.</summary>
public sealed class OpenDatabasePortTests
{
    private const string Advice = "0.0.0.0:";

    [Theory]
    [InlineData("15432:5432", "127.0.0.1:15432->5432/tcp", true)]
    [InlineData("5672:5672", "127.0.0.1:5672->5672/tcp", true)]
    [InlineData("0.0.0.0:5432:5432", "0.0.0.0:5432->5432/tcp", false)]
    [InlineData("8080:80", "8080->80/tcp", false)]
    public async Task A_new_port_of_a_database_listens_on_loopback_unless_it_has_an_address(
        string port,
        string shown,
        bool isTold
    )
    {
        await using var cluster = await TestCluster.StartAsync();

        var first = await cluster.DeployAsync("shop", Compose(port));
        var again = await cluster.DeployAsync("shop", Compose(port));

        Assert.Equal([shown], await ListPortsAsync(cluster));
        Assert.Equal(isTold, first.Error.Contains(Advice, StringComparison.Ordinal));
        Assert.DoesNotContain(Advice, again.Error, StringComparison.Ordinal);
        Assert.Contains("already up to date", again.Out, StringComparison.Ordinal);
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_port_that_is_open_stays_open_with_a_condition_until_the_file_decides()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("0.0.0.0:5432:5432"));

        await cluster.DeployAsync("shop", Compose("5432:5432"));
        Assert.Equal(["5432->5432/tcp"], await ListPortsAsync(cluster));
        Assert.Equal(["port_open shop NotDeclared"], await cluster.ListConditionsAsync());

        await cluster.DeployAsync("shop", Compose("127.0.0.1:5432:5432"));
        await cluster.DeployAsync("shop", Compose("5432:5432"));
        Assert.Equal(["127.0.0.1:5432->5432/tcp"], await ListPortsAsync(cluster));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Theory]
    [InlineData("22:22", "00000000", false)]
    [InlineData("22:22", "0100007F", false)]
    [InlineData("127.0.0.2:22:22", "0100007F", true)]
    [InlineData("22:22/udp", "00000000", true)]
    [InlineData("2222:22", "00000000", true)]
    public async Task A_port_on_which_a_program_of_any_node_listens_is_refused(
        string port,
        string listener,
        bool isDeployed
    )
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        var folder = Directory.CreateDirectory(cluster.Nodes[1].GetPath("/proc/net")).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(folder, "tcp"),
            $"header\n0: {listener}:0016 00000000:0000 0A 0:0 0:0 0 0 0 812\n",
            TestContext.Current.CancellationToken
        );

        await cluster.DeployAsync("shop", Compose(port), exitCode: isDeployed ? ExitCode.Ok : ExitCode.Error);

        Assert.Equal(isDeployed, cluster.RunningContainers().Count == 1);
    }

    [Fact]
    public async Task Only_an_operator_learns_which_program_holds_a_port_and_a_forbidden_deploy_learns_nothing()
    {
        await using var cluster = await TestCluster.StartAsync();
        AddSshListener(cluster["one"], "sshd");
        var asAdmin = await cluster.DeployAsync("shop", Compose("22:22"), exitCode: ExitCode.Error);

        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync("token create ci --role deployer:shop")).Out.Trim();
        var asDeployer = await cluster.DeployAsync("shop", Compose("22:22"), exitCode: ExitCode.Error);
        var privileged = "services: {db: {image: 'sim:runs', ports: ['22:22'], privileged: true}}";
        var forbidden = await cluster.DeployAsync("shop", privileged, exitCode: ExitCode.Unauthorised);

        Assert.Contains("sshd (pid 812)", asAdmin.Error, StringComparison.Ordinal);
        Assert.Contains("another program listens", asDeployer.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("listens", forbidden.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("docker-proxy", ExitCode.Ok)]
    [InlineData("dockerd (old)", ExitCode.Error)]
    public async Task A_port_of_a_compose_project_can_be_taken_over(string program, int exitCode)
    {
        await using var cluster = await TestCluster.StartAsync();
        AddSshListener(cluster["one"], program);

        await cluster.DeployAsync("shop", Compose("22:22"), "--detach", exitCode);
    }

    private static void AddSshListener(TestNode node, string program)
    {
        Directory.CreateDirectory(node.GetPath("/proc/net"));
        Directory.CreateDirectory(node.GetPath("/proc/812/fd"));
        File.WriteAllText(node.GetPath("/proc/net/tcp"), "header\n0: 00000000:0016 00000000:0000 0A 0:0 0:0 0 0 0 5\n");
        File.WriteAllText(node.GetPath("/proc/812/comm"), program);
        File.CreateSymbolicLink(node.GetPath("/proc/812/fd/3"), "socket:[5]");
    }

    private static string Compose(string port) => $"services: {{db: {{image: 'sim:runs', ports: ['{port}']}}}}";

    private static async Task<IReadOnlyList<string>> ListPortsAsync(TestCluster cluster) =>
        Assert.Single(await cluster.ListAsync<ServiceItem>("service ls")).Ports;
}
