using System.Text;
using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Projects;

/// <summary>The variables that <c>gantry env</c> keeps for a stack.</summary>
public sealed class StoredVariableTests
{
    private const string Shop =
        "{name: shop, services: {web: {image: 'sim:runs', environment: {A: '${A}', B: '${B:-none}'}}}}";

    [Fact]
    public async Task A_stored_variable_wins_over_the_file_and_loses_to_the_shell()
    {
        await using var cluster = await StartAsync(Shop, "A=laptop\nB=file\n");

        await cluster.RunAsync("env set A=stored");
        Assert.Equal("stored file", Read(cluster));
        var again = await cluster.RunAsync("up");
        Assert.Contains("already up to date", again.Out, StringComparison.Ordinal);
        Assert.Contains("stored value of A", again.Error, StringComparison.Ordinal);

        cluster.Client["A"] = "shell";
        await cluster.RunAsync("up");
        Assert.Equal("shell file", Read(cluster));
        Assert.Equal("A=stored\n", (await cluster.RunAsync("env ls")).Out);
    }

    [Fact]
    public async Task A_change_is_a_release_that_can_be_rolled_back()
    {
        await using var cluster = await StartAsync(Shop, "A=1\n");
        await cluster.RunAsync("env set B=old");
        await cluster.RunAsync("env set B=new --dry-run");
        Assert.Contains(
            "stored variables",
            (await cluster.RunAsync("env set UNUSED=1 --dry-run")).Out,
            StringComparison.Ordinal
        );
        Assert.Equal("1 old", Read(cluster));
        await cluster.RunAsync("env set B=new");

        await cluster.RunAsync("rollback");

        Assert.Equal("1 old", Read(cluster));
        Assert.Equal("B=old\n", (await cluster.RunAsync("env ls")).Out);
        await cluster.RunAsync("env rm B");
        Assert.Equal("1 none", Read(cluster));
    }

    [Fact]
    public async Task Variables_can_be_stored_before_the_first_deploy_and_stand_in_for_the_env_file()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("compose.yaml", "{name: shop, services: {web: {image: 'sim:runs', env_file: .env}}}");
        cluster.WriteFile("production.env", "A='with $ and \"quotes\"'\nB=2\nCOMPOSE_PROFILES=debug\n");

        await cluster.RunAsync("env import production.env");
        await cluster.RunAsync("up");
        await cluster.RunAsync("down --yes");
        await cluster.RunAsync("up");

        Assert.Equal("with $ and \"quotes\" 2", Read(cluster));
        Assert.Equal("A\nB\n", (await cluster.RunAsync("env ls -q")).Out);
    }

    [Theory]
    [InlineData("env_file: .env")]
    [InlineData("environment: {A: '${A:-development}', B: $B}")]
    public async Task A_checkout_without_the_env_file_does_not_wipe_its_variables(string use)
    {
        await using var cluster = await StartAsync(
            $"{{name: shop, services: {{web: {{image: 'sim:runs', {use} }} }} }}",
            "A=1\nB=2\n"
        );
        await cluster.RunAsync("env set OTHER=1");
        cluster.WriteFile("saved.env", "A=1\nB=2\n");
        cluster.WriteFile(".env", "");

        var refused = await cluster.TryRunAsync("up --yes");

        Assert.Contains("values for A, B", refused.Error, StringComparison.Ordinal);
        Assert.Equal("1 2", Read(cluster));
        await cluster.RunAsync("env import saved.env");
        await cluster.RunAsync("up");
        Assert.Equal("1 2", Read(cluster));
    }

    [Fact]
    public async Task A_variable_can_be_taken_out_of_the_env_file()
    {
        await using var cluster = await StartAsync(Shop, "A=1\nB=2\n");
        cluster.WriteFile(".env", "A=1\n");

        await cluster.RunAsync("up");

        Assert.Equal("1 none", Read(cluster));
    }

    [Fact]
    public async Task A_change_leaves_a_service_stopped_and_says_when_the_env_file_takes_over()
    {
        await using var cluster = await StartAsync(
            "{name: shop, services: {web: {image: 'sim:runs', environment: {A: $A}}, db: {image: 'sim:runs'}}}",
            "A=laptop\n"
        );
        await cluster.RunAsync("stop db");

        await cluster.RunAsync("env set A=stored");
        var removed = await cluster.RunAsync("env rm A");

        Assert.Empty(cluster.RunningContainers("shop_db"));
        Assert.Contains("from the .env", removed.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_viewer_sees_no_value_and_a_deployer_gains_no_access_through_one()
    {
        await using var cluster = await StartAsync(
            "{name: shop, services: {web: {image: 'sim:runs', privileged: '${ROOT:-false}', environment: {A: '${A}'}}}}",
            "A=1\n"
        );
        await cluster.RunAsync("env set A=hunter2-password");
        cluster.Client.Input = "a long enough password";
        await cluster.RunAsync("user create ada --role admin --password-stdin");
        var viewer = (await cluster.RunAsync("token create v --user ada --role viewer")).Out.Trim();
        var deployer = (await cluster.RunAsync("token create d --user ada --role deployer:shop")).Out.Trim();

        cluster.Client["GANTRY_TOKEN"] = viewer;
        Assert.NotEqual(ExitCode.Ok, (await cluster.TryRunAsync("env ls")).ExitCode);
        foreach (var command in new[] { "status -o json", "service inspect shop_web", "history -o json", "events" })
            Assert.DoesNotContain("hunter2", (await cluster.RunAsync(command)).Out, StringComparison.Ordinal);

        cluster.Client["GANTRY_TOKEN"] = deployer;
        Assert.NotEqual(ExitCode.Ok, (await cluster.TryRunAsync("env set ROOT=true")).ExitCode);
        Assert.Equal("A\n", (await cluster.RunAsync("env ls -q")).Out);
    }

    [Theory]
    [InlineData("P=two", true)]
    [InlineData("--previews P=two", true)]
    [InlineData("P=two U=pg://two@db", false)]
    [InlineData("N=2", false)]
    public async Task A_change_names_the_variables_that_still_contain_the_old_value(string change, bool warns)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs'}}");
        cluster.WriteFile("values", "P=one\nU=pg://${P}@db\nW=money\nN=1\nV=app:1\n");
        await cluster.RunAsync("env import values -p shop --yes");
        await cluster.RunAsync("env import values -p shop --previews --yes");

        var result = await cluster.RunAsync($"env set -p shop {change} --yes");

        Assert.Equal(warns, result.Error.Contains("old value", StringComparison.Ordinal));
        Assert.Equal(warns, result.Error.Contains("of P is still in U.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_viewer_sees_no_short_secret_in_a_log_unless_it_is_part_of_a_word()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.AddImage("talks:1", _ => new SimulatedImage { Output = ["std pin=std, stdout std"] });
        cluster.WriteFile("pin", "std\n");
        await cluster.DeployAsync(
            "shop",
            "{services: {web: {image: 'talks:1', secrets: [pin]}}, secrets: {pin: {file: pin}}}"
        );

        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync("token create v --role viewer")).Out.Trim();

        Assert.Contains(
            "[gantry:hidden] pin=[gantry:hidden], stdout [gantry:hidden]",
            (await cluster.RunAsync("logs shop_web")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_viewer_sees_no_variable_in_a_log_before_it_is_deployed()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.AddImage("talks:1", _ => new SimulatedImage { Output = ["+ login s3cr3t-value"] });
        await cluster.DeployAsync("shop", "services: {web: {image: 'talks:1'}}");
        await cluster.RunAsync("stack stop shop");
        await cluster.RunAsync("env set -p shop KEY=s3cr3t-value");
        await cluster.RunAsync("stack start shop");

        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync("token create v --role viewer")).Out.Trim();

        Assert.Contains(
            "login [gantry:hidden]",
            (await cluster.RunAsync("logs shop_web")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_viewer_sees_no_secret_in_a_log()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.AddImage("talks:1", _ => new SimulatedImage { Output = ["+ login --token s3cr3t-value"] });
        cluster.WriteFile("token", "s3cr3t-value\n");
        await cluster.DeployAsync(
            "shop",
            "{services: {web: {image: 'talks:1', secrets: [token]}}, secrets: {token: {file: token}}}"
        );
        Assert.Contains("s3cr3t-value", (await cluster.RunAsync("logs shop_web")).Out, StringComparison.Ordinal);

        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync("token create v --role viewer")).Out.Trim();

        Assert.Contains(
            "--token [gantry:hidden]",
            (await cluster.RunAsync("logs shop_web")).Out,
            StringComparison.Ordinal
        );

        // A match would confirm a guess.
        Assert.Empty((await cluster.TryRunAsync("logs shop_web --grep 'token s'")).Out);
        Assert.Contains(
            "--token [gantry:hidden]",
            (await cluster.RunAsync("logs shop_web --grep login --tail 1")).Out,
            StringComparison.Ordinal
        );
    }

    /// <param name="dotenv">The next content of a file that has had A and B.</param>
    [Theory]
    [InlineData("{A: '${A}', B: '${B}'}", "B=2\n", true)]
    [InlineData("{A: '${A}', B: '${B}'}", "A=\nB=2\n", true)]
    [InlineData("{A: , B: '${B}'}", "B=2\n", true)]
    [InlineData("{A: '${A:-}', B: '${B}'}", "B=2\n", false)]
    [InlineData("{C: '${C}', B: '${B}'}", "B=2\n", false)]
    public async Task A_variable_that_had_a_value_becomes_blank_only_if_that_is_accepted(
        string environment,
        string dotenv,
        bool isRefused
    )
    {
        await using var cluster = await StartAsync(Shop, "A=1\nB=2\n");
        cluster.WriteFile(
            "compose.yaml",
            $"{{name: shop, services: {{web: {{image: 'sim:runs', environment: {environment}}}}}}}"
        );
        cluster.WriteFile(".env", dotenv);

        var result = await cluster.RunAsync("up --yes", isRefused ? ExitCode.Error : ExitCode.Ok);

        Assert.Equal(isRefused ? "1 2" : " 2", Read(cluster));
        if (isRefused)
            await cluster.RunAsync($"up --accept {result.Error.Split("--accept ")[1].Split()[0]}");
        Assert.Equal(" 2", Read(cluster));
    }

    [Theory]
    [InlineData("compose.yaml", "validate")]
    [InlineData(".env", "up")]
    [InlineData("other.env", "env import other.env")]
    public async Task Text_in_another_encoding_is_refused_with_its_line(string file, string command)
    {
        await using var cluster = await StartAsync(Shop, "A=1\n");
        byte[] bytes = [.. Encoding.UTF8.Preamble, .. Encoding.Latin1.GetBytes("\n\n# grüße\n")];
        await File.WriteAllBytesAsync(cluster.GetClientPath(file), bytes, TestContext.Current.CancellationToken);

        var result = await cluster.RunAsync(
            command == "validate" ? command : $"{command} -p shop",
            ExitCode.Validation
        );

        Assert.Contains("not valid UTF-8 in line 3", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stack_config_names_the_stored_variables_that_it_does_not_use()
    {
        await using var cluster = await StartAsync(Shop, "A=laptop\n");
        Assert.Empty((await cluster.RunAsync("stack config")).Error);
        await cluster.RunAsync("env set B=s3cret UNUSED=1");

        var config = await cluster.RunAsync("stack config");

        Assert.Contains("stored values of B, which", config.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", config.Out + config.Error, StringComparison.Ordinal);
        var offline = await cluster.RunAsync($"stack config --host unix://{cluster.GetClientPath("none.sock")}");
        Assert.Equal((config.Out, ""), (offline.Out, offline.Error));
    }

    private static async Task<TestCluster> StartAsync(string compose, string dotenv)
    {
        var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("compose.yaml", compose);
        cluster.WriteFile(".env", dotenv);
        await cluster.RunAsync("up");
        return cluster;
    }

    private static string Read(TestCluster cluster)
    {
        var web = Assert.Single(cluster.RunningContainers("shop_web"));
        return $"{web.GetVariable("A")} {web.GetVariable("B")}";
    }
}
