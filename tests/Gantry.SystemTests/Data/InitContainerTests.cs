using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Data;

/// <summary><c>pre_start</c> on three machines.</summary>
public sealed class InitContainerTests(VolumeCluster lab) : IClassFixture<VolumeCluster>
{
    private readonly string _stack = RandomStack.CreateName("init");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Init_steps_run_in_order_once_per_version_and_never_alongside_the_previous_version()
    {
        await DeployAsync(GetKeys("v1"));
        var (node, first) = await lab.WaitForTaskAsync(_stack);
        await lab.GetMachine(node).Engine.RunDockerAsync(Ct, "stop", first.Id);
        await lab.Cluster.Server.TaskAsync(_stack, task => task is { InService: true, RestartCount: 1 }, Ct);
        await lab.GetMachine(node).Engine.RunDockerAsync(Ct, "rm", "--force", first.Id);
        await lab.WaitForTaskAsync(_stack, otherThan: first);
        await DeployAsync(GetKeys("v2"));
        await lab.WaitForTaskAsync(_stack);

        Assert.Equal("v1,own 7 /etc,start,stop,start,start,stop,v2,own 7 /etc,start,", await ReadLogAsync());
        await RemoveAsync();

        static string GetKeys(string version) =>
            $$$"""
                environment: {V: {{{version}}}}, pre_start: [{command: "sh -c 'echo $$V >>/d/log; chmod 666 /d/log'", privileged: false},
                  {command: "sh -c 'echo $$V $$(id -u) $$PWD >>/d/log'", user: '7', working_dir: /etc, environment: {V: own}}]
                """;
    }

    [Fact]
    public async Task A_step_of_a_service_with_a_tmpfs_gets_its_own_tmpfs()
    {
        await DeployAsync("""tmpfs: [/scratch], pre_start: [{command: "sh -c 'stat -f -c %T /scratch >>/d/log'"}]""");

        Assert.StartsWith("tmpfs,", await ReadLogAsync(), StringComparison.Ordinal);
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

    private Task<CommandOutcome> DeployAsync(string keys) =>
        lab.ApplyAsync(
            0,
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
