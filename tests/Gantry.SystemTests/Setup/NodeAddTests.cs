using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary><c>gantry node add</c> from the server's machine to another one, through ssh and a real sshd.</summary>
public sealed class NodeAddTests
{
    [Fact]
    public async Task A_machine_that_is_added_runs_tasks_and_is_not_added_twice()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct, spares: 1);
        var machine = cluster.Lab.Machines[1];
        await using var ssh = await SshServer.StartAsync(machine, ct);
        string[] arguments =
        [
            "--host-key",
            ssh.Fingerprint,
            "--name",
            machine.Name,
            "--label",
            "zone=eu",
            "--label",
            "disk=ssd",
        ];

        var dry = (await AddAsync(cluster, ssh, ct, [.. arguments, "--dry-run"])).ExpectSuccess();
        Assert.Contains("binary  would copy ", dry.Output, StringComparison.Ordinal);
        Assert.Equal("", await ssh.InsideAsync(ct, "ls", "/usr/local/bin"));

        var added = (await AddAsync(cluster, ssh, ct, arguments)).ExpectSuccess();
        Assert.Matches(
            @"\Alook    .*, engine .*\ndocker  already installed\nbinary  /usr/local/bin/gantry, .* copied\nstart   gantry worker, log in .*\njoin    https://10\.99\.0\.1:4000, .*\nready   m2 \([a-z2-7]{16}\) at 10\.99\.0\.2, with disk=ssd, zone=eu\n\z",
            added.Output
        );
        Assert.Equal(NodeState.Ready, (await cluster.GetNodesAsync(ct))?[machine.Name]);
        Assert.DoesNotContain(
            "gantry-join-",
            await ssh.InsideAsync(ct, "cat", "/var/log/gantry-worker.log"),
            StringComparison.Ordinal
        );

        var stack = RandomStack.CreateName("added");
        await cluster.Server.DeployAndWaitAsync(
            stack,
            $"{Composes.Sleeper()}\n      placement:\n        constraints: [node.labels.zone == eu]\n",
            ct
        );
        await cluster.Server.WaitUntilAsync(
            _ => Task.FromResult(machine.Engine.Running().Count == 1),
            Eventually.WaitTimeout,
            "its task runs there",
            ct
        );

        var again = (await AddAsync(cluster, ssh, ct, arguments)).Expect(ExitCode.Conflict);
        Assert.Contains($"10.99.0.2 is already a node: {machine.Name} (", again.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_sent_to_a_machine_with_an_unknown_or_mismatched_host_key()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct, spares: 1);
        await using var ssh = await SshServer.StartAsync(cluster.Lab.Machines[1], ct);
        var other = ssh.Fingerprint[..^1] + (ssh.Fingerprint[^1] == 'A' ? 'B' : 'A');
        var known = Path.Combine(ssh.Home, "known_hosts");
        string[] byKnownHosts =
        [
            "--ssh-option",
            $"UserKnownHostsFile={known}",
            "--ssh-option",
            "GlobalKnownHostsFile=/dev/null",
        ];

        var unknown = (await AddAsync(cluster, ssh, ct, byKnownHosts)).Expect(ExitCode.Error);
        await File.WriteAllTextAsync(known, $"10.99.0.2 {await File.ReadAllTextAsync($"{ssh.Identity}.pub", ct)}", ct);
        var changed = (await AddAsync(cluster, ssh, ct, byKnownHosts)).Expect(ExitCode.Error);
        var named = (await AddAsync(cluster, ssh, ct, "--host-key", other)).Expect(ExitCode.Error);

        Assert.Contains(
            $"error: The host key of root@10.99.0.2 is not known on this machine; nothing was sent. Its fingerprint is {ssh.Fingerprint}.\n",
            unknown.Errors,
            StringComparison.Ordinal
        );
        Assert.Contains($"retry with --host-key {ssh.Fingerprint}", unknown.Errors, StringComparison.Ordinal);
        Assert.Contains(
            "error: The host key of root@10.99.0.2 has changed; nothing was sent.\n",
            changed.Errors,
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"error: The host key of root@10.99.0.2 does not match --host-key; nothing was sent. Its fingerprint is {ssh.Fingerprint}.\n",
            named.Errors,
            StringComparison.Ordinal
        );
        Assert.Equal("", await ssh.InsideAsync(ct, "ls", "/usr/local/bin", "-A"));
        Assert.Single((await cluster.GetNodesAsync(ct))!);

        // Repeat with the correct host key, to show that the key was the only problem.
        (await AddAsync(cluster, ssh, ct, "--host-key", ssh.Fingerprint, "--dry-run")).ExpectSuccess();
    }

    [Fact]
    public async Task A_failed_node_add_shows_the_last_remote_output_and_leaves_no_valid_token()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct, spares: 1);
        await using var ssh = await SshServer.StartAsync(cluster.Lab.Machines[1], ct);
        var broken = Path.Combine(ssh.Home, "broken");
        await File.WriteAllTextAsync(
            broken,
            "#!/bin/sh\nif [ \"$1\" = version ]; then exit 0; fi\necho 'I cannot work today.' >&2\nexit 1\n",
            ct
        );

        var failed = (await AddAsync(cluster, ssh, ct, "--host-key", ssh.Fingerprint, "--binary", broken)).Expect(
            ExitCode.Error
        );

        await cluster.Lab.Machines[1].KillEngineAsync(ct);
        var withoutEngine = (await AddAsync(cluster, ssh, ct, "--host-key", ssh.Fingerprint, "--no-install")).Expect(
            ExitCode.Error
        );

        Assert.Contains(
            "error: root@10.99.0.2: could not join the cluster (exit code 1).\n",
            failed.Errors,
            StringComparison.Ordinal
        );
        Assert.Contains("  I cannot work today.\n", failed.Errors, StringComparison.Ordinal);
        Assert.Contains(
            "error: root@10.99.0.2 is missing a running Docker Engine, and --no-install is set.\n",
            withoutEngine.Errors,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "\"items\":[]",
            await cluster.Server.Api.GetTextAsync(NodeApi.ListJoinTokens, ct),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_manifest_adds_a_machine_before_what_needs_it_and_prune_removes_it()
    {
        Assert.SkipWhen(
            GantryBinary.IsDebugBuild,
            "A manifest copies the running binary. Set GANTRY_BINARY to a published one."
        );
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct, spares: 1);
        await using var ssh = await SshServer.StartAsync(cluster.Lab.Machines[1], ct);
        var command = await CreateCommandAsync(cluster, ssh, ct);
        var manifest = Path.Combine(ssh.Home, "infra.yaml");
        await File.WriteAllTextAsync(
            manifest,
            $$"""
            manifest: lab
            swarms:
              old: {nodes: [m2]}
            nodes:
              m2: {ssh: root@10.99.0.2, host_key: "{{ssh.Fingerprint}}", identity: {{ssh.Identity}} }
            """,
            ct
        );

        (await command.RunAsync(ct, "apply", "-f", manifest)).ExpectSuccess();

        Assert.Equal(NodeState.Ready, (await cluster.GetNodesAsync(ct))?["m2"]);
        Assert.Equal("No changes.\n", (await command.RunAsync(ct, "apply", "-f", manifest)).ExpectSuccess().Output);
        await File.WriteAllTextAsync(manifest, "manifest: lab\n", ct);
        (await command.RunAsync(ct, "apply", "-f", manifest, "--prune", "--yes")).ExpectSuccess();
        Assert.Equal(["m1"], (await cluster.GetNodesAsync(ct))!.Keys);
    }

    private static async Task<CommandOutcome> AddAsync(
        LabCluster cluster,
        SshServer ssh,
        CancellationToken ct,
        params string[] arguments
    )
    {
        // A development build has many files, so copy a wrapper script instead.
        var binary = Path.Combine(ssh.Home, "gantry");
        await File.WriteAllTextAsync(binary, $"#!/bin/sh\nexec {GantryBinary.Path} \"$@\"\n", ct);

        var command = await CreateCommandAsync(cluster, ssh, ct);
        string[] own = arguments.Contains("--binary") ? [] : ["--binary", binary];
        return await command.RunAsync(
            ct,
            ["node", "add", "root@10.99.0.2", "--identity", ssh.Identity, .. own, .. arguments]
        );
    }

    private static async Task<GantryCommand> CreateCommandAsync(LabCluster cluster, SshServer ssh, CancellationToken ct)
    {
        // ssh finds the user's settings and known hosts by the password database, not by HOME.
        var (tools, config) = (
            Directory.CreateDirectory(Path.Combine(ssh.Home, "client")).FullName,
            Path.Combine(ssh.Home, "ssh_config")
        );
        await File.WriteAllTextAsync(config, "UserKnownHostsFile /dev/null\nIdentityAgent none\n", ct);
        await File.WriteAllTextAsync(
            Path.Combine(tools, "ssh"),
            $"#!/bin/sh\nexec /usr/bin/ssh -F {config} \"$@\"\n",
            ct
        );
        await HostTool.RunAsync(ct, "chmod", "+x", Path.Combine(tools, "ssh"));
        return new GantryCommand(cluster.Server.Folder)
        {
            Host = cluster.ServerMachine.Network,
            ["GANTRY_HOST"] = $"unix://{cluster.Server.SocketPath}",
            ["PATH"] = $"{tools}:{Environment.GetEnvironmentVariable("PATH")}",
        };
    }
}
