using System.Text.Json;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary>Secrets with a <c>driver</c>, from a plug-in that the engine runs.</summary>
public sealed class SecretPluginTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    // Its value is a counter and the request itself. It runs on this machine's perl, which every Debian has.
    private const string Provider = """
        use IO::Socket::UNIX;
        my $server = IO::Socket::UNIX->new(Local => "/run/docker/plugins/provider.sock", Listen => 8) or die $!;
        my $count = 0;
        while (my $client = $server->accept) {
            my ($length, $body) = (0, "");
            while (<$client>) { last if /^\r?$/; $length = $1 if /^content-length: *(\d+)/i }
            read $client, $body, $length;
            $count++;
            my $value = join "", map { substr(pack("u", $_), 1, -1) } unpack("(a45)*", "c4n4ry-$count $body");
            $value =~ tr|` -_|AA-Za-z0-9+/|;
            my $padding = (3 - length("c4n4ry-$count $body") % 3) % 3;
            substr($value, -$padding) = "=" x $padding if $padding;
            my ($status, $answer) = $body =~ /"path":"nowhere"/ ? ("500 Error", '{"Err":"no value at nowhere"}') : ("200 OK", qq({"Value":"$value"}));
            print $client "HTTP/1.1 $status\r\nConnection: close\r\nContent-Length: ", length($answer), "\r\n\r\n$answer";
        }
        """;

    private const string Manifest = """
        {
          "description": "Secrets for tests",
          "documentation": "-",
          "entrypoint": ["/usr/bin/perl", "/provider.pl"],
          "interface": {"socket": "provider.sock", "types": ["docker.secretprovider/1.0"]},
          "network": {"type": "none"},
          "mounts": [{"source": "/usr", "destination": "/usr", "type": "bind", "options": ["rbind", "ro"]}]
        }
        """;

    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-plugin-");
    private readonly string _stack = RandomStack.CreateName("plugin");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string Plugin => $"tests/{_stack}";

    public async ValueTask InitializeAsync()
    {
        var root = _project.CreateSubdirectory("plugin/rootfs");
        foreach (var folder in (string[])["lib", "lib64"])
            File.CreateSymbolicLink(Path.Combine(root.FullName, folder), $"usr/{folder}");

        // The engine refuses a second plug-in with the same files.
        await File.WriteAllTextAsync(Path.Combine(root.FullName, "provider.pl"), $"# {_stack}\n{Provider}", Ct);
        await File.WriteAllTextAsync(Path.Combine(root.Parent!.FullName, "config.json"), Manifest, Ct);
        await HostTool.RunAsync(Ct, "docker", "plugin", "create", Plugin, root.Parent.FullName);
    }

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", _stack, "--yes");
        await HostTool.TryRunAsync(CancellationToken.None, "docker", "plugin", "rm", "--force", Plugin);
        _project.Delete(recursive: true);
    }

    [Fact]
    public async Task Each_task_gets_its_own_value_from_the_plugin_and_the_cluster_stores_none()
    {
        await HostTool.RunAsync(Ct, "docker", "plugin", "enable", Plugin);

        (await DeployAsync(Plugin, "db", "replicas: 2")).ExpectSuccess();

        var values = new List<string>();
        foreach (var container in await shared.Process.Cluster.GetRunningAsync(_stack, Ct))
        {
            var value = await HostTool.RunAsync(Ct, "docker", "exec", container.Id, "cat", "/run/secrets/key");
            Assert.Equal($"is {value}", await HostTool.RunAsync(Ct, "docker", "exec", container.Id, "cat", "/conf"));
            using var request = JsonDocument.Parse(value.Split(' ', 2)[1]);
            Assert.Equal(
                [
                    $"{_stack}_key",
                    """{"path":"db","team":"blue"}""",
                    $"{_stack}_web",
                    $$"""{"com.docker.stack.namespace":"{{_stack}}"}""",
                    await HostTool.RunAsync(Ct, "docker", "inspect", "-f", "{{slice .Name 1}}", container.Id),
                ],
                ((string[])["SecretName", "SecretLabels", "ServiceName", "ServiceLabels", "TaskName"]).Select(name =>
                    $"{request.RootElement.GetProperty(name)}"
                )
            );
            values.Add(value.Split(' ')[0]);
        }

        Assert.Equal(2, values.Distinct().Count());
        Assert.DoesNotContain(
            $"{_stack}_key",
            (await RunAsync("secret", "ls")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Equal(
            1,
            (await HostTool.TryRunAsync(Ct, "grep", "-rla", "c4n4ry", shared.Process.DataDirectory)).ExitCode
        );
        Assert.Contains(
            "already up to date",
            (await DeployAsync(Plugin, "db", "replicas: 2")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_deploy_says_when_the_plugin_is_missing_is_disabled_or_has_no_such_value()
    {
        Assert.Contains(
            "Run 'docker plugin install absent' there",
            await FailureAsync("absent", "db"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"Run 'docker plugin enable {Plugin}' there",
            await FailureAsync(Plugin, "db"),
            StringComparison.Ordinal
        );
        await HostTool.RunAsync(Ct, "docker", "plugin", "enable", Plugin);
        Assert.Contains("no value at nowhere", await FailureAsync(Plugin, "nowhere"), StringComparison.Ordinal);

        async Task<string> FailureAsync(string driver, string path)
        {
            var outcome = await DeployAsync(driver, path, "restart_policy: {condition: none}");
            Assert.NotEqual(0, outcome.ExitCode);
            return outcome.Output + outcome.Errors;
        }
    }

    private async Task<CommandOutcome> DeployAsync(string driver, string path, string deploy)
    {
        var compose = $$$$"""
            services:
              web: {image: "busybox:1.36", command: sleep infinity, stop_signal: SIGKILL, secrets: [key], configs: [conf], deploy: { {{{{deploy}}}} }}
            secrets:
              key: {driver: {{{{driver}}}}, driver_opts: {path: {{{{path}}}} }, labels: {team: blue}}
            configs:
              conf: {content: 'is {{secret "key"}}', template_driver: golang}
            """;
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "compose.yaml"), compose, Ct);
        return await RunAsync("deploy", _stack, "--yes");
    }

    private Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(_project.FullName) { ["GANTRY_HOST"] = $"unix://{shared.Process.SocketPath}" }.RunAsync(
            CancellationToken.None,
            args
        );
}
