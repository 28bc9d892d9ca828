using System.Runtime.CompilerServices;
using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>Tests the instructions in the READMEs of the samples.</summary>
[Trait(Tier.Name, Tier.Smoke)]
public sealed class SampleTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("gt-sample-");
    private readonly string _stack = RandomStack.CreateName("sample");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await RunAsync([], "stack", "rm", _stack, "--yes");
        _home.Delete(recursive: true);
    }

    [Fact]
    public async Task A_bad_version_is_rolled_back_and_the_previous_one_keeps_running()
    {
        (await DeployAsync("rolling-update")).ExpectSuccess();
        (await DeployAsync("rolling-update", ("VERSION", "2"))).ExpectSuccess();
        Assert.Equal(["2", "2", "2", "2"], await VersionsAsync());

        var bad = (await DeployAsync("rolling-update", ("VERSION", "bad"))).Expect(ExitCode.DeploymentFailed);

        Assert.Contains("rolled back", bad.Errors, StringComparison.Ordinal);
        Assert.Contains(
            "this version does not start",
            (await RunAsync([], "deployment", "inspect", _stack)).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Equal(["2", "2", "2", "2"], await VersionsAsync());
    }

    [Fact]
    public async Task A_new_secret_or_config_replaces_the_container()
    {
        (await RunAsync([], "secret", "set", "sample-password", "--generate", "20")).ExpectSuccess();
        (await DeployAsync("secrets")).ExpectSuccess();
        await UntilSaidAsync("hello, the password has 20 characters");

        (await RunAsync([], "secret", "set", "sample-password", "--generate", "32")).ExpectSuccess();
        await UntilSaidAsync("hello, the password has 32 characters");

        (await DeployAsync("secrets", ("GREETING", "bonjour"))).ExpectSuccess();
        await UntilSaidAsync("bonjour, the password has 32 characters");
    }

    [Fact]
    public async Task A_job_runs_by_its_schedule_and_when_it_is_triggered()
    {
        var job = $"{_stack}_report";
        (await DeployAsync("cron-job")).ExpectSuccess();
        Assert.Contains(
            "Europe/Berlin",
            (await RunAsync([], "cron", "ls")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );

        (await RunAsync([], "cron", "trigger", job)).ExpectSuccess();

        Assert.Contains(
            "report of ",
            (await RunAsync([], "job", "logs", job)).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "manual",
            (await RunAsync([], "job", "history", job)).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        (await RunAsync([], "cron", "suspend", job)).ExpectSuccess();
        Assert.Contains(
            "suspended",
            (await RunAsync([], "cron", "ls")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_sidecar_follows_its_main_tasks()
    {
        (await DeployAsync("sidecar")).ExpectSuccess();
        await UntilSaidAsync("localhost says: hello from ", "probe");

        (await RunAsync([], "service", "scale", $"{_stack}_web=3")).ExpectSuccess();
        (await RunAsync([], "service", "restart", $"{_stack}_web")).ExpectSuccess();

        await shared.Process.WaitUntilAsync(
            async ct => (await shared.Process.Cluster.GetRunningAsync(_stack, ct)).Count == 6,
            Eventually.WaitTimeout,
            "three pairs run",
            Ct
        );
        Assert.Contains(
            "the volume has 1 file",
            (await RunAsync([], "logs", $"{_stack}_probe")).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_website_has_HTTPS_and_routes_some_paths_to_another_service()
    {
        (await DeployAsync("ingress-tls", ("HOST", "shop.test"))).ExpectSuccess();
        var authority = "";
        await shared.Process.WaitUntilAsync(
            async _ =>
                (authority = (await RunAsync([], "certificate", "inspect", "internal-ca", "--pem")).Output).Length > 0,
            Eventually.WaitTimeout,
            "the cluster has a CA for websites",
            Ct
        );

        foreach (var (path, expected) in new[] { ("/", "hello from the web"), ("/api/", "hello from the api") })
        {
            await shared.Process.WaitUntilAsync(
                async _ => await SecureClient.GetAsync(shared.Process, "shop.test", path, authority, Ct) == expected,
                Eventually.WaitTimeout,
                $"{path} answers",
                Ct
            );
        }
    }

    private async Task UntilSaidAsync(string text, string service = "web") =>
        await shared.Process.WaitUntilAsync(
            async _ =>
                (await RunAsync([], "logs", $"{_stack}_{service}")).Output.Contains(text, StringComparison.Ordinal),
            Eventually.WaitTimeout,
            text,
            Ct
        );

    private async Task<string[]> VersionsAsync() =>
        await Task.WhenAll(
            (await shared.Process.Cluster.GetRunningAsync(_stack, Ct)).Select(async c =>
                (await HostTool.RunAsync(Ct, "docker", "exec", c.Id, "sh", "-c", "echo $VERSION")).Trim()
            )
        );

    private Task<CommandOutcome> DeployAsync(string sample, params (string Name, string Value)[] variables) =>
        RunAsync(variables, "deploy", _stack, "-f", Path.Combine(Samples(), sample, "compose.yaml"), "--yes");

    private Task<CommandOutcome> RunAsync((string Name, string Value)[] variables, params string[] args)
    {
        var command = new GantryCommand(_home.FullName);
        foreach (var (name, value) in variables)
            command[name] = value;
        return command.RunAsync(CancellationToken.None, ["--host", $"unix://{shared.Process.SocketPath}", .. args]);
    }

    private static string Samples([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here) ?? "", "..", "..", "..", "samples"));
}
