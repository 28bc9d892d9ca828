using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Tasks;

/// <summary><c>gantry run</c> with the service of a compose file.</summary>
public sealed class RunFromFileTests
{
    private const string Compose = """
        name: shop
        services:
          db: {image: 'sim:runs', command: postgres, volumes: ['data:/var/lib/postgresql/data']}
          web: {image: 'sim:runs', environment: [V=1], volumes: ['./app:/app'], ports: ['8080:80'], depends_on: [db]}
          init: {image: 'sim:exit-0-after-30s', profiles: [tools]}
          setup:
            image: sim:runs
            profiles: [tools]
            command: prepare
            cap_add: [SYS_ADMIN]
            secrets: [key]
            volumes: ['./app:/app', './conf:/conf:ro']
            depends_on: {db: {condition: service_started}, init: {condition: service_completed_successfully}}
        volumes: {data: {}}
        secrets: {key: {file: ./key}}
        """;

    [Fact]
    public async Task What_a_command_writes_before_the_first_deploy_is_there_afterwards()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        WriteProject(cluster);

        var command = await StartAsync(cluster, "--no-deps -e A=b -u 33 --entrypoint 'openssl req' setup");

        var config = Assert.Single(cluster.RunningContainers()).Details.Config;
        Assert.Equal(["openssl", "req"], [.. config.Entrypoint!, .. config.Cmd ?? []]);
        Assert.Equal(("b", "33"), (command.GetVariable("A"), config.User));
        Assert.Equal(
            ["code", "setting", "hunter2"],
            ((string[])["/app/a", "/conf/a", "/run/secrets/key"]).Select(command.ReadFile)
        );
        command.WriteFile("/app/certificate", "made");
        await cluster.RunAsync($"service rm {command.Service} --yes");
        foreach (var read in (string[])["stack ls", "stack config --deployed shop", "stack history shop", "ps shop"])
            await cluster.RunAsync(read);
        await cluster.RunAsync("deploy");
        Assert.Equal("made", cluster.RunningContainers("shop_web").Single().ReadFile("/app/certificate"));
    }

    [Fact]
    public async Task Missing_dependencies_come_first_and_rm_leaves_only_them()
    {
        await using var cluster = await TestCluster.StartAsync();
        WriteProject(cluster);

        var command = await StartAsync(cluster, "setup");

        Assert.Equal(["prepare"], command.Details.Config.Cmd!);
        Assert.Equal(["shop_db", command.Service], cluster.RunningContainers().Select(c => c.Service).Order());
        Assert.Contains(cluster.History, c => c is { Service: "shop_init", IsRunning: false });
        await cluster.RunAsync("run --rm -i init true");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(3, (await cluster.ListAsync<ServiceItem>("service ls")).Count);
    }

    [Fact]
    public async Task A_command_gets_the_edited_file_and_changes_nothing_that_is_deployed()
    {
        await using var cluster = await TestCluster.StartAsync();
        WriteProject(cluster);
        await cluster.RunAsync("deploy");
        var (running, before) = (cluster.ListContainerIds(), (await cluster.ListAsync<StackItem>("stack ls"))[0]);
        cluster.WriteFile(
            "compose.yaml",
            Compose
                .Replace("V=1", "V=2", StringComparison.Ordinal)
                .Replace("command: postgres", "command: postgres -N 9", StringComparison.Ordinal)
        );

        Assert.Equal("2", (await StartAsync(cluster, "web migrate")).GetVariable("V"));
        Assert.Equal("1", (await StartAsync(cluster, "shop_web migrate")).GetVariable("V"));

        cluster.WriteFile("app/a", "new code");
        Assert.Contains(
            "./app",
            (await cluster.RunAsync("run -d web migrate", ExitCode.Error)).Error,
            StringComparison.Ordinal
        );
        cluster.WriteFile("compose.yaml", Compose.Replace("name: shop", "", StringComparison.Ordinal));
        Assert.Contains(
            "-p shop",
            (await cluster.RunAsync("run -d web migrate", ExitCode.Usage)).Error,
            StringComparison.Ordinal
        );
        Assert.Empty(running.Except(cluster.ListContainerIds()));
        Assert.Equal(before.Revision, (await cluster.ListAsync<StackItem>("stack ls"))[0].Revision);
    }

    [Fact]
    public async Task Only_the_command_gets_the_secrets_of_its_checkout()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("key", "production");
        await cluster.DeployAsync(
            "shop",
            "{name: shop, services: {web: {image: 'sim:runs', secrets: [key]}}, secrets: {key: {file: ./key}}}"
        );
        var deployed = cluster.ListContainerIds();

        cluster.WriteFile("key", "laptop");
        Assert.Equal("laptop", (await StartAsync(cluster, "web check")).ReadFile("/run/secrets/key"));
        await cluster.RunAsync("stack redeploy shop");
        Assert.Equal(deployed, cluster.RunningContainers("shop_web").Select(container => container.Id));

        await cluster.RunAsync("deploy --yes");
        Assert.Equal("laptop", cluster.RunningContainers("shop_web").Single().ReadFile("/run/secrets/key"));
    }

    [Fact]
    public async Task A_second_server_on_the_files_of_a_database_is_a_danger_and_its_client_is_none()
    {
        await using var cluster = await TestCluster.StartAsync();
        WriteProject(cluster);
        await cluster.RunAsync("deploy --service db");

        foreach (var words in (string[])["-d db", "-d shop_db", "-d db postgres -N 9", "-i shop_db postgres"])
            Assert.Contains(
                "second-writer:shop_data",
                (await cluster.RunAsync($"run {words}", ExitCode.Error)).Error,
                StringComparison.Ordinal
            );
        Assert.Single(cluster.RunningContainers());

        await StartAsync(cluster, "db psql -U postgres");
        await cluster.RunAsync("service scale shop_db=0");
        await StartAsync(cluster, "db");
        var refusal = (await cluster.RunAsync("run -d shop_db", ExitCode.Error)).Error;
        await StartAsync(cluster, $"--accept {refusal.Split("--accept ")[1].Split()[0]} shop_db");
    }

    private static void WriteProject(TestCluster cluster)
    {
        cluster.WriteFile("compose.yaml", Compose);
        cluster.WriteFile("app/a", "code");
        cluster.WriteFile("conf/a", "setting");
        cluster.WriteFile("key", "hunter2");
    }

    private static async Task<TestContainer> StartAsync(TestCluster cluster, string words)
    {
        var name = (await cluster.RunAsync($"run -d {words}")).Out.Trim();
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers(name).Count == 1);
        return cluster.RunningContainers(name)[0];
    }
}
