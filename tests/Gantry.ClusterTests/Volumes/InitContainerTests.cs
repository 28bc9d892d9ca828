using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Volumes;

/// <summary><c>pre_start</c> on three machines.</summary>
[Trait(Area.Name, Area.Data)]
public sealed class InitContainerTests(VolumeCluster lab) : IClassFixture<VolumeCluster>
{
    private readonly string _stack = RandomStack.CreateName("init");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Init_steps_run_in_order_once_per_version_and_never_alongside_the_previous_version()
    {
        await DeployAsync(0, GetKeys("v1"));
        var (node, first) = await lab.WaitForTaskAsync(_stack);
        await lab.GetMachine(node).Engine.RunDockerAsync(Ct, "stop", first.Id);
        await lab.WaitForTaskAsync(_stack, otherThan: first);
        await DeployAsync(0, GetKeys("v2"));
        await lab.WaitForTaskAsync(_stack);

        Assert.Equal("v1,own 7 /etc,start,stop,start,stop,v2,own 7 /etc,start,", await ReadLogAsync());
        await RemoveAsync();

        static string GetKeys(string version) =>
            $$$"""
                environment: {V: {{{version}}}}, pre_start: [{command: "sh -c 'echo $$V >>/d/log; chmod 666 /d/log'", privileged: false},
                  {command: "sh -c 'echo $$V $$(id -u) $$PWD >>/d/log'", user: '7', working_dir: /etc, environment: {V: own}}]
                """;
    }

    [Fact]
    public async Task One_replica_runs_the_shared_step_while_the_others_wait_also_across_a_restart_of_its_worker()
    {
        var deploying = DeployAsync(
            0,
            """
            deploy: {replicas: 3, placement: {constraints: [node.hostname == m2]}},
            pre_start: [{command: "sh -c 'echo once >>/d/log; until [ -e /d/go ]; do usleep 50000; done'"}, {command: "sh -c 'echo each >>/d/log'", per_replica: true}]
            """
        );
        var engine = lab.GetMachine("m2").Engine;
        await lab.WaitAsync(
            async () => (await engine.RunDockerAsync(Ct, "ps", "-q", "--filter", "name=pre-start")).Length > 0,
            "the step runs"
        );
        var worker = lab.Cluster.Workers.Single(w => w.Machine.Name == "m2");
        await worker.KillAsync(Ct);
        worker.StartAgain();

        await lab.RunOnEngineAsync("m2", $"{_stack}_data", "echo go >>/d/log; touch /d/go");
        await deploying;

        Assert.Equal("once,go,each,each,each,", (await ReadLogAsync()).Replace("start,", "", StringComparison.Ordinal));
        await RemoveAsync();
    }

    [Fact]
    public async Task A_step_of_a_service_with_a_tmpfs_gets_its_own_tmpfs()
    {
        await DeployAsync(
            0,
            """tmpfs: [/scratch], pre_start: [{command: "sh -c 'stat -f -c %T /scratch >>/d/log'"}]"""
        );

        Assert.StartsWith("tmpfs,", await ReadLogAsync(), StringComparison.Ordinal);
        await RemoveAsync();
    }

    [Fact]
    public async Task A_failed_step_fails_the_deploy_with_its_output_and_the_service_does_not_start()
    {
        var failed = await DeployAsync(
            4,
            """restart: 'no', pre_start: [{command: "sh -c 'echo no $$((6*7)); exit 17'"}]"""
        );

        Assert.Contains("pre_start step 1 of 1 exited with code 17", failed.Errors, StringComparison.Ordinal);
        Assert.Contains("no 42", failed.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain(lab.Cluster.Running(), container => container.Stack == _stack);
        await RemoveAsync();
    }

    [Fact]
    public async Task A_step_has_its_own_image_from_another_node_and_the_networks_and_configs_of_its_service()
    {
        await lab.GetMachine("m1").Engine.RunDockerAsync(Ct, "tag", "busybox:1.36", "localhost/seed:1");
        await File.WriteAllBytesAsync(lab.GetPath("large"), new byte[1000 * 1024], Ct);

        await lab.ApplyAsync(
            0,
            "deploy",
            _stack,
            $$$"""
            services:
              source: {image: busybox:1.36, command: httpd -f -h /etc, hostname: source, stop_signal: SIGKILL, networks: [back]}
              db: { {{{VolumeCluster.Logger}}}, volumes: [/d], networks: [front, back], configs: [large], depends_on: [source],
                deploy: {placement: {constraints: [node.hostname == m3]}},
                pre_start: [{image: localhost/seed:1, command: "sh -c 'until timeout 2 wget -qO /d/log source/hostname; do usleep 99999; done; wc -c </large >>/d/log'"}] }
            networks: {front: , back: }
            configs: {large: {file: large}}
            """
        );

        Assert.StartsWith("source,1024000,", await ReadLogAsync(), StringComparison.Ordinal);
        await RemoveAsync();
    }

    private Task<CommandOutcome> DeployAsync(int exitCode, string keys) =>
        lab.ApplyAsync(
            exitCode,
            "deploy",
            _stack,
            $"services: {{db: {{{VolumeCluster.Logger}, volumes: ['data:/d'], {keys.Replace('\n', ' ')}}}}}\nvolumes: {{data: }}"
        );

    private async Task<string> ReadLogAsync() =>
        (await lab.ExecAsync($"{_stack}_db.1", "cat /d/log")).Replace('\n', ',');

    private async Task RemoveAsync()
    {
        await lab.RunAsync(0, "stack", "rm", _stack, "--volumes", "-y");
        foreach (var machine in lab.Cluster.Lab.Machines)
            Assert.Empty(await machine.Engine.RunDockerAsync(Ct, "ps", "-aq", "--filter", $"name={_stack}"));
    }
}
