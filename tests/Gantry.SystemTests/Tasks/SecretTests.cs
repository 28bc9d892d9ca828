using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary>Secrets and configs of compose files, as a container sees them.</summary>
public sealed class SecretTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: sleep infinity
            stop_signal: SIGKILL
            user: "1000"
            secrets:
              - password
              - source: token
                target: /etc/token
                uid: "1000"
                gid: "1000"
                mode: 0400
            configs:
              - source: greeting
                target: /etc/greeting
        secrets:
          password:
            file: ./password.txt
          token:
            environment: TOKEN
        configs:
          greeting:
            content: hello ${TOKEN}
        """;

    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-secrets-");
    private readonly string _stack = RandomStack.CreateName("secret");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "compose.yaml"), Compose, Ct);
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "password.txt"), "canary-one", Ct);
    }

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", _stack, "--yes");
        _project.Delete(recursive: true);
    }

    [Fact]
    public async Task A_container_gets_its_secret_files_and_is_replaced_when_a_value_changes()
    {
        (await DeployAsync()).ExpectSuccess();
        var first = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct));
        Assert.Equal("canary-one t0ken hello t0ken", await ReadAsync(first.Id));
        Assert.Equal("400 1000 1000", await ExecAsync(first.Id, "stat -c '%a %u %g' /etc/token"));
        Assert.NotEqual("0", await ExecAsync(first.Id, "echo x 2>/dev/null > /run/secrets/password; echo $?"));
        Assert.DoesNotContain(
            "canary",
            await HostTool.RunAsync(Ct, "docker", "inspect", first.Id),
            StringComparison.Ordinal
        );

        Assert.Contains("already up to date", (await DeployAsync()).ExpectSuccess().Output, StringComparison.Ordinal);

        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "password.txt"), "canary-two", Ct);
        (await DeployAsync()).ExpectSuccess();
        var second = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct));
        Assert.NotEqual(first.Id, second.Id);
        Assert.Equal("canary-two t0ken hello t0ken", await ReadAsync(second.Id));

        // Encrypted in the store, and in no log.
        Assert.Equal("", await FilesWithAsync("canary"));
    }

    [Fact]
    public async Task A_secret_env_variable_reaches_the_containers_follows_a_new_value_and_is_not_shown()
    {
        const string WithVariable = """
            services:
              web:
                image: busybox:1.36
                command: sleep infinity
                stop_signal: SIGKILL
                pre_start: [{command: [sh, -c, 'test -n "$$PASSWORD"']}]
                x-gantry: {secret_env: {PASSWORD: password}}
            secrets: {password: {file: ./password.txt}}
            """;
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "compose.yaml"), WithVariable, Ct);
        foreach (var value in (string[])["v4r14ble {{.Task.Slot}} $x", "v4r14ble-two"])
        {
            await File.WriteAllTextAsync(Path.Combine(_project.FullName, "password.txt"), $"{value}\n", Ct);
            (await DeployAsync()).ExpectSuccess();

            var container = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct)).Id;
            Assert.Equal(
                $"{value}.",
                await ExecAsync(container, "echo \"$PASSWORD.\"; ls /run/secrets 2>/dev/null; true")
            );
        }

        Assert.DoesNotContain(
            "v4r14ble",
            (await RunAsync("stack", "config", "--deployed", _stack)).ExpectSuccess().Output,
            StringComparison.Ordinal
        );

        // Docker keeps the variables of a container. Gantry's own files must not have them.
        Assert.All((await FilesWithAsync("v4r14ble")).Split('\n', StringSplitOptions.RemoveEmptyEntries), file =>
            Assert.Equal("config.v2.json", Path.GetFileName(file))
        );
    }

    [Fact]
    public async Task Files_are_in_memory_read_only_even_for_root_and_gone_with_their_task_and_labels_are_shown()
    {
        const string Labelled = """
            services:
              web:
                image: busybox:1.36
                command: sleep infinity
                stop_signal: SIGKILL
                secrets: [password]
                configs: [{source: greeting, target: /etc/greeting, uid: "7", gid: "8", mode: 0440}]
            secrets: {password: {file: ./password.txt, labels: {team: blue}}}
            configs: {greeting: {content: hello, name: NAME, labels: [team=blue]}}
            """;
        var compose = Path.Combine(_project.FullName, "compose.yaml");
        var file = Labelled.Replace("NAME", $"mine-{_stack}", StringComparison.Ordinal);
        await File.WriteAllTextAsync(compose, file, Ct);
        (await DeployAsync()).ExpectSuccess();

        var container = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct)).Id;
        Assert.Equal(
            "ramfs\nramfs\n440 7 8",
            await ExecAsync(
                container,
                "stat -f -c %T /run/secrets/password /etc/greeting; stat -c '%a %u %g' /etc/greeting"
            )
        );
        foreach (
            var attempt in (string[])["echo x >/run/secrets/password", "chmod 666 /etc/greeting", "rm -f /etc/greeting"]
        )
            Assert.NotEqual(
                0,
                (
                    await HostTool.TryRunAsync(Ct, "docker", "exec", "--user", "0", container, "sh", "-c", attempt)
                ).ExitCode
            );
        var files = (
            await HostTool.RunAsync(
                Ct,
                "docker",
                "inspect",
                "--format",
                "{{range .Mounts}}{{println .Source}}{{end}}",
                container
            )
        ).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal([true, true], files.Select(File.Exists));
        Assert.Equal(
            ("blue", "blue"),
            (await TeamAsync("secret", $"{_stack}_password"), await TeamAsync("config", $"mine-{_stack}"))
        );

        // Labels alone replace no container, and a value that is refused changes nothing.
        await File.WriteAllTextAsync(compose, file.Replace("blue", "red", StringComparison.Ordinal), Ct);
        (await DeployAsync()).ExpectSuccess();
        Assert.Equal(
            ("red", "red"),
            (await TeamAsync("secret", $"{_stack}_password"), await TeamAsync("config", $"mine-{_stack}"))
        );
        await File.WriteAllTextAsync(
            Path.Combine(_project.FullName, "password.txt"),
            new string('x', (500 * 1024) + 1),
            Ct
        );
        Assert.Contains(
            $"{_stack}_password",
            (await DeployAsync()).Expect(ExitCode.Validation).Errors,
            StringComparison.Ordinal
        );
        Assert.Equal(container, Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct)).Id);

        (await RunAsync("stack", "rm", _stack, "--yes")).ExpectSuccess();
        await shared.Process.WaitUntilAsync(
            _ => Task.FromResult(!files.Any(File.Exists)),
            Eventually.WaitTimeout,
            "the files are gone",
            Ct
        );

        async Task<string?> TeamAsync(string kind, string name) =>
            JsonSerializer
                .Deserialize(
                    (await RunAsync(kind, "inspect", name)).ExpectSuccess().Output,
                    ApiJsonContext.Default.SecretItem
                )
                ?.Labels.GetValueOrDefault("team");
    }

    [Fact]
    public async Task Configs_have_the_same_commands_as_secrets()
    {
        var name = $"{_stack}-key";
        string[] kinds = ["secret", "config"];
        await File.WriteAllTextAsync(
            Path.Combine(_project.FullName, "compose.yaml"),
            $"""
            services:
              web:
                image: busybox:1.36
                command: sleep infinity
                stop_signal: SIGKILL
                secrets: [key]
                configs: [key]
            secrets:
              key: &key
                external: true
                name: {name}
            configs:
              key: *key
            """,
            Ct
        );
        foreach (var kind in kinds)
        {
            (await RunWithInputAsync("one", kind, "set", name)).ExpectSuccess();
            (await RunWithInputAsync("two", kind, "set", name)).ExpectSuccess();
            Assert.Equal([2, 1], await VersionsAsync(kind));
        }

        (await DeployAsync()).ExpectSuccess();
        foreach (var kind in kinds)
        {
            Assert.Contains(
                $"{_stack}_web.1",
                (await RunAsync(kind, "used-by", name)).ExpectSuccess().Output,
                StringComparison.Ordinal
            );
            (await RunAsync(kind, "rollback", name)).ExpectSuccess();
        }

        await shared.Process.WaitUntilAsync(
            async token =>
                await shared.Process.Cluster.GetRunningAsync(_stack, token) is [var next]
                && await ExecAsync(next.Id, "cat /run/secrets/key /key") == "oneone",
            Eventually.WaitTimeout,
            "both old values are back",
            Ct
        );
        foreach (var kind in kinds)
        {
            await shared.Process.WaitUntilAsync(
                async _ =>
                    (await RunAsync(kind, "prune", name, "--yes")).ExpectSuccess() is not null
                    && await VersionsAsync(kind) is [3],
                Eventually.WaitTimeout,
                "the old versions are gone",
                Ct
            );
            (await RunAsync(kind, "rm", name)).Expect(ExitCode.Error);
        }

        (await RunAsync("stack", "rm", _stack, "--yes")).ExpectSuccess();
        foreach (var kind in kinds)
        {
            Assert.Contains(name, (await RunAsync(kind, "ls")).ExpectSuccess().Output, StringComparison.Ordinal);
            (await RunAsync(kind, "rm", name)).ExpectSuccess();
            Assert.DoesNotContain(name, (await RunAsync(kind, "ls")).ExpectSuccess().Output, StringComparison.Ordinal);
        }

        async Task<IReadOnlyList<int>> VersionsAsync(string kind)
        {
            var list = (await RunAsync(kind, "versions", name, "-o", "json")).ExpectSuccess().Output;
            return
            [
                .. JsonSerializer
                    .Deserialize(list, ApiJsonContext.Default.ListResponseSecretVersionItem)!
                    .Items.Select(v => v.Version),
            ];
        }
    }

    [Fact]
    public async Task A_manually_set_secret_reaches_its_services_and_cannot_be_removed_while_in_use()
    {
        var name = $"{_stack}-key";
        var file =
            $"services: {{web: {{image: busybox:1.36, command: sleep infinity, stop_signal: SIGKILL, secrets: [key]}}}}\nsecrets: {{key: {{external: true, name: {name}}}}}";
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "compose.yaml"), file, Ct);
        Assert.Contains($"gantry secret set {name}", (await DeployAsync()).Errors, StringComparison.Ordinal);

        (await RunAsync("secret", "set", name, Path.Combine(_project.FullName, "password.txt"))).ExpectSuccess();
        (await DeployAsync()).ExpectSuccess();
        var first = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct));
        Assert.Equal("canary-one", await ExecAsync(first.Id, "cat /run/secrets/key"));

        Assert.Contains(
            "version 2",
            (await RunAsync("secret", "set", name, "--generate", "20")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        await shared.Process.WaitUntilAsync(
            async token =>
                await shared.Process.Cluster.GetRunningAsync(_stack, token) is [var next]
                && next.Id != first.Id
                && (await ExecAsync(next.Id, "cat /run/secrets/key")).Length == 20,
            Eventually.WaitTimeout,
            "the new value is there",
            Ct
        );
        Assert.Contains("is used by", (await RunAsync("secret", "rm", name)).Errors, StringComparison.Ordinal);

        var second = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct));
        Assert.Contains(
            "with the value of version 1",
            (await RunAsync("secret", "rollback", name)).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        await shared.Process.WaitUntilAsync(
            async token =>
                await shared.Process.Cluster.GetRunningAsync(_stack, token) is [var next]
                && next.Id != second.Id
                && await ExecAsync(next.Id, "cat /run/secrets/key") == "canary-one",
            Eventually.WaitTimeout,
            "the old value is back",
            Ct
        );
        Assert.Contains(
            $"{_stack}_web.1",
            (await RunAsync("secret", "used-by", name)).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        await shared.Process.WaitUntilAsync(
            async _ =>
                (await RunAsync("secret", "prune", name, "--yes"))
                    .ExpectSuccess()
                    .Output.Contains("Removed versions 1, 2", StringComparison.Ordinal),
            Eventually.WaitTimeout,
            "the update is done and needs the old versions no more",
            Ct
        );

        (await RunAsync("stack", "rm", _stack, "--yes")).ExpectSuccess();
        (await RunAsync("secret", "rm", name)).ExpectSuccess();
    }

    [Fact]
    public async Task A_value_that_the_new_version_cannot_work_with_is_rolled_back_and_no_value_is_left_on_disk()
    {
        const string Working = "working-c4n4ry-r0t";
        const string Broken = "broken-c4n4ry-r0t";
        var name = $"{_stack}-key";
        var file = $$"""
            services:
              web:
                image: busybox:1.36
                command: sleep infinity
                stop_signal: SIGKILL
                secrets: [key]
                healthcheck: {test: grep -q ^working /run/secrets/key, interval: 1s, retries: 1}
            secrets:
              key: {external: true, name: "{{name}}" }
            """;
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "compose.yaml"), file, Ct);
        (await RunWithInputAsync(Working, "secret", "set", name)).ExpectSuccess();
        (await DeployAsync()).ExpectSuccess();
        var first = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct));

        (await RunWithInputAsync(Broken, "secret", "set", name, "--detach")).ExpectSuccess();

        await shared.Process.WaitUntilAsync(
            async _ =>
                (await RunAsync("deployment", "ls", _stack))
                    .ExpectSuccess()
                    .Output.Split('\n')
                    .Any(line =>
                        line.Contains("The health check failed", StringComparison.Ordinal)
                        && line.Contains("  failed  ", StringComparison.Ordinal)
                    ),
            Eventually.WaitTimeout,
            "the update has failed",
            Ct
        );
        var restored = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct));
        Assert.Equal(Working, await ExecAsync(restored.Id, "cat /run/secrets/key"));
        Assert.DoesNotContain("c4n4ry", shared.Process.Log, StringComparison.Ordinal);
        Assert.Equal("", await FilesWithAsync("c4n4ry"));
    }

    [Fact]
    public async Task Templated_secrets_and_configs_are_expanded_for_each_container()
    {
        const string Templated = """
            services:
              web:
                image: busybox:1.36
                command: sleep infinity
                stop_signal: SIGKILL
                environment: {ROLE: "web {{.Task.Slot}}"}
                secrets: [password, login]
                configs: [conf, token]
                deploy: {replicas: 2, labels: {zone: eu}}
            secrets: {password: {file: ./password.txt}, login: {file: ./login, template_driver: golang}}
            configs: {conf: {file: ./conf, template_driver: golang}, token: {environment: TOKEN}}
            """;
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "login"), "user-{{.Task.Slot}}", Ct);
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "compose.yaml"), Templated, Ct);
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "conf"), "a\nb {{range .Service.Labels}}", Ct);
        Assert.Contains(
            $"Line 2 of the config {_stack}_conf contains {{{{range .Service.Labels}}}}",
            (await DeployAsync()).Errors,
            StringComparison.Ordinal
        );

        await File.WriteAllTextAsync(
            Path.Combine(_project.FullName, "conf"),
            "{{.Service.Name}} {{env \"ROLE\"}} {{.Service.Labels.zone}} {{secret \"password\"}} {{.Node.Platform.OS}}",
            Ct
        );
        (await DeployAsync()).ExpectSuccess();

        var files = new List<string>();
        foreach (var container in await shared.Process.Cluster.GetRunningAsync(_stack, Ct))
            files.Add(await ExecAsync(container.Id, "echo \"$(cat /conf) $(cat /run/secrets/login) $(cat /token)\""));
        Assert.Equal(
            [
                $"{_stack}_web web 1 eu canary-one linux user-1 t0ken",
                $"{_stack}_web web 2 eu canary-one linux user-2 t0ken",
            ],
            files.Order(StringComparer.Ordinal)
        );
    }

    /// <summary>
    /// Searches the server's data, and the engine's files, logs and settings for the stack's containers.
    /// </summary>
    private async Task<string> FilesWithAsync(string text)
    {
        List<string> folders = [shared.Process.DataDirectory];
        var root = await HostTool.RunAsync(Ct, "docker", "info", "--format", "{{.DockerRootDir}}");
        foreach (var container in (await shared.Process.Cluster.GetContainersAsync(Ct)).Where(c => c.Stack == _stack))
        {
            folders.Add(Path.Combine(root, "containers", container.Id));
            folders.Add(await FindChangesAsync(container.Id));
        }

        // Exit code 1: nothing found. With 2 a folder could not be read.
        var (exitCode, files, errors) = await HostTool.TryRunAsync(Ct, ["grep", "-rla", text, .. folders]);
        Assert.True(exitCode < 2, errors);
        return files;
    }

    /// <summary>Returns the folder with the files that a container has written.</summary>
    private static async Task<string> FindChangesAsync(string container)
    {
        var folder = await HostTool.RunAsync(
            Ct,
            "docker",
            "inspect",
            "--format",
            "{{.GraphDriver.Data.UpperDir}}",
            container
        );
        if (folder.StartsWith('/'))
            return folder;

        // containerd's image store does not report it.
        const string Containerd = "/run/docker/containerd/containerd.sock";
        var mount = await HostTool.RunAsync(
            Ct,
            "ctr",
            "-a",
            Containerd,
            "-n",
            "moby",
            "snapshots",
            "mounts",
            "/none",
            container
        );
        return mount.Split("upperdir=")[1].Split(',')[0];
    }

    private static Task<string> ReadAsync(string container) =>
        ExecAsync(container, "cat /run/secrets/password; echo -n ' '; cat /etc/token; echo -n ' '; cat /etc/greeting");

    private static async Task<string> ExecAsync(string container, string script) =>
        (await HostTool.RunAsync(Ct, "docker", "exec", container, "sh", "-c", script)).Trim();

    private Task<CommandOutcome> DeployAsync() =>
        RunAsync("deploy", _stack, "-f", Path.Combine(_project.FullName, "compose.yaml"), "--yes");

    private Task<CommandOutcome> RunAsync(params string[] args) => RunWithInputAsync("", args);

    private Task<CommandOutcome> RunWithInputAsync(string input, params string[] args) =>
        new GantryCommand(_project.FullName) { ["TOKEN"] = "t0ken", Input = input }.RunAsync(
            CancellationToken.None,
            ["--host", $"unix://{shared.Process.SocketPath}", .. args]
        );
}
