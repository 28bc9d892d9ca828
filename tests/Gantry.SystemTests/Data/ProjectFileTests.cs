using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>Relative bind mounts on real engines, from a folder that no node can see.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Smoke)]
[Trait(Tier.Name, Tier.EveryEngine)]
public sealed class ProjectFileTests(SharedCluster shared) : IAsyncDisposable
{
    private const string Compose = """
        services:
          app:
            image: busybox:1.36
            entrypoint: /start.sh
            stop_signal: SIGKILL
            user: "1000"
            volumes: ["./start.sh:/start.sh:ro", "./conf:/conf", "./app.db:/app.db"]
            tmpfs: [/conf/cache]
            deploy: {placement: {constraints: [node.role == worker]}}
        """;

    private readonly string _stack = RandomStack.CreateName("files");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private LabCluster Cluster => shared.Cluster;

    private string Folder => Directory.CreateDirectory(Path.Combine(Cluster.ClientFolder, _stack)).FullName;

    public ValueTask DisposeAsync() => shared.RemoveStackAsync(_stack);

    [Fact]
    public async Task Configuration_follows_the_project_and_a_written_file_stays_through_a_prune_a_move_and_a_bundle()
    {
        await File.WriteAllTextAsync($"{Folder}/compose.yaml", Compose, Ct);
        await EditAsync(
            @"umask 077; mkdir conf; echo v1 | tee conf/key app.db; printf '#!/bin/sh\nexec sleep 1d' >start.sh; chmod u+x start.sh; chown -R 1000 ."
        );
        await RunAsync("deploy", "-f", $"{Folder}/compose.yaml");
        Assert.Equal("1000 600", await ExecAsync("echo row >>/app.db; stat -c '%u %a' /conf/key"));

        var workers = Cluster
            .Workers.Select(worker => worker.Machine)
            .ToLookup(machine => machine.Engine.Running().Any(container => container.Stack == _stack));
        await workers[true].Single().Engine.RunDockerAsync(Ct, "volume", "prune", "--force");
        await RunAsync("volume", "move", $"{_stack}_project-files.conf", "--to", workers[false].Single().Name);
        await EditAsync("echo v2 | tee conf/key app.db");
        await RunAsync("bundle", "create", $"{Folder}/bundle", "-f", $"{Folder}/compose.yaml");
        await EditAsync("rm -r conf start.sh");
        await RunAsync("bundle", "load", $"{Folder}/bundle", "--yes", "--config-files=conf", "--data-files=app.db");

        Assert.Equal("v2 v1 row", await ExecAsync("echo $(cat /conf/key /app.db)"));
    }

    private Task<string> EditAsync(string script) => HostTool.RunAsync(Ct, "sh", "-ec", $"cd {Folder}; {script}");

    private Task<string> ExecAsync(string script) => RunAsync("exec", $"{_stack}_app", "sh", "-ec", script);

    private async Task<string> RunAsync(params string[] command) =>
        (await Cluster.RunGantryAsync(Ct, command)).ExpectSuccess().Output.Trim();
}
