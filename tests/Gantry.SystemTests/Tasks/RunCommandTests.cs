using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary><c>gantry run</c>: one command in a container like those of a service.</summary>
public sealed class RunCommandTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: httpd -f -p 80 -h /etc
            stop_signal: SIGKILL
            environment: {GREETING: hello}
            secrets: [password]
            networks: [back]
        networks: {back: {internal: true}}
        secrets: {password: {file: ./password.txt}}
        """;

    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("gt-run-");
    private readonly string _stack = RandomStack.CreateName("run");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(_home.FullName, "password.txt"), "t0ken", Ct);
        await DeployAsync(Compose);
    }

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", _stack, "--yes");
        _home.Delete(recursive: true);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Smoke)]
    public async Task A_command_inherits_the_service_configuration_and_returns_its_exit_code()
    {
        var ended = (
            await RunAsync(
                "run",
                $"{_stack}_web",
                "sh",
                "-c",
                "echo $GREETING; cat /run/secrets/password; wget -q -O - http://web/hostname; exit 7"
            )
        ).Expect(7);

        var web = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct));
        Assert.Equal(["hello", "t0ken" + web.Id[..12]], ended.Output.Trim().Split('\n'));
    }

    /// <summary>compose#2972. More than the engine keeps in its log.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Smoke)]
    public async Task Command_output_is_forwarded_byte_for_byte()
    {
        var file = Path.Combine(_home.FullName, "backup");

        var sums = await HostTool.RunAsync(
            Ct,
            "sh",
            "-c",
            $"\"$0\" --host unix://{shared.Process.SocketPath} run {_stack}_web sh -c 'head -c 40000000 /dev/urandom | tee /copy; md5sum </copy >&2' 2>&1 >{file}; md5sum <{file}",
            GantryBinary.Path
        );

        Assert.Matches(@"\A([0-9a-f]{32})  -\n\1  -\z", sums);
    }

    [Fact]
    public async Task Input_reaches_the_entrypoint_and_the_default_command_of_the_image()
    {
        var script = $$"""
            printf 'FROM busybox:1.36\nENTRYPOINT ["env", "FROM=entrypoint"]\nCMD ["sh"]\n' | docker build -q --network none -t localhost/{{_stack}} - >&2
            echo 'services: {tool: {image: localhost/{{_stack}} } }' >tool.yaml
            echo 'echo $FROM; exit 5' | gantry --host unix://{{shared.Process.SocketPath}} run --rm -i -p {{_stack}} -f tool.yaml tool || echo $?
            seq 100000 | gantry --host unix://{{shared.Process.SocketPath}} run --rm -i {{_stack}}_web wc -l
            """;

        var outcome = await new GantryCommand(_home.FullName).RunScriptAsync(script, Ct);

        Assert.Equal("entrypoint\n5\n100000\n", outcome.ExpectSuccess().Output);
    }

    [Fact]
    public async Task A_closed_output_is_no_success_and_a_killed_client_is_no_end_of_input()
    {
        var script = $$"""
            export GANTRY_HOST=unix://{{shared.Process.SocketPath}}
            gantry run --rm {{_stack}}_web yes | head -1 || echo $?
            mkfifo input output
            "$0" run -i {{_stack}}_web sh -c 'cat; echo complete' <input >output &
            exec 3>input
            echo part >&3
            head -1 output
            kill -KILL $!
            until gantry job ls | grep -q '{{_stack}}_web-run.* cancelled' && [ $(docker ps -q -f name={{_stack}} | wc -l) = 1 ]; do :; done
            gantry logs {{_stack}} --grep 'part|complete' | grep -o '[a-z]*$'
            """;

        var outcome = await new GantryCommand(_home.FullName).RunScriptAsync(script, Ct);

        Assert.Equal($"y\n{ExitCode.ExecFailed}\npart\npart\n", outcome.ExpectSuccess().Output);
    }

    [Fact]
    public async Task A_nonexistent_command_is_reported() =>
        Assert.Contains(
            "executable file not found",
            (await RunAsync("run", $"{_stack}_web", "nonesuch")).Expect(ExitCode.ExecFailed).Errors,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_deploy_lets_a_command_finish()
    {
        var name = (await RunAsync("run", "--detach", $"{_stack}_web", "sh", "-c", "sleep 3; echo finished"))
            .ExpectSuccess()
            .Output.Trim();

        await DeployAsync(Compose.Replace("hello", "bonjour", StringComparison.Ordinal));

        await shared.Process.WaitUntilAsync(
            async _ => (await RunAsync("job", "logs", name)).Output.Contains("finished", StringComparison.Ordinal),
            Eventually.WaitTimeout,
            "the command has finished",
            Ct
        );
    }

    private async Task DeployAsync(string compose)
    {
        await File.WriteAllTextAsync(Path.Combine(_home.FullName, "compose.yaml"), compose, Ct);
        (await RunAsync("deploy", _stack, "-f", "compose.yaml", "--yes")).ExpectSuccess();
    }

    private Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(_home.FullName).RunAsync(
            CancellationToken.None,
            ["--host", $"unix://{shared.Process.SocketPath}", .. args]
        );
}
