using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Data;

/// <summary>Three machines for the volume tests of a class. Each test has a stack of its own.</summary>
public sealed class VolumeCluster : IAsyncLifetime
{
    /// <summary>A container that notes each start and each orderly stop in <c>/d/log</c>.</summary>
    public const string Logger = """
        image: busybox:1.36, command: [sh, -c, "trap 'echo stop >>/d/log; exit' TERM; echo start >>/d/log; sleep 9999 & wait"]
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-volumes-");
    private LabCluster? _cluster;

    internal LabCluster Cluster => _cluster ?? throw new InvalidOperationException("Not started yet.");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _cluster = await LabCluster.StartAsync(workers: 2, Ct);

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    internal string GetPath(string file) => Path.Combine(_folder.FullName, file);

    internal LabMachine GetMachine(string name) => Cluster.Lab.Machines.Single(m => m.Name == name);

    internal async Task<CommandOutcome> RunAsync(int exitCode, params string[] args) =>
        (await Cluster.RunGantryAsync(Ct, args)).Expect(exitCode);

    /// <param name="command"><c>deploy</c> or <c>plan</c>.</param>
    internal async Task<CommandOutcome> ApplyAsync(int exitCode, string command, string stack, string compose)
    {
        await File.WriteAllTextAsync(GetPath($"{stack}.yaml"), compose, Ct);
        return await RunAsync(exitCode, command, "-f", GetPath($"{stack}.yaml"), stack);
    }

    /// <summary>
    /// Deploys a <see cref="Logger"/> as service <c>db</c>, whose volume <c>data</c> is on this node.
    /// </summary>
    /// <returns>The name of the stack.</returns>
    internal async Task<string> DeployOnAsync(string node)
    {
        var stack = RandomStack.CreateName("db");
        await ApplyAsync(
            0,
            "deploy",
            stack,
            GetCompose($", deploy: {{placement: {{constraints: [node.hostname == {node}]}}}}")
        );
        await ApplyAsync(0, "deploy", stack, GetCompose(""));
        return stack;

        static string GetCompose(string placement) =>
            $"services: {{db: {{{Logger}, volumes: ['data:/d']{placement}}}}}\nvolumes: {{data: }}";
    }

    internal async Task<string> ExecAsync(string task, string script) =>
        (await RunAsync(0, "exec", task, "sh", "-c", script)).Output;

    /// <summary>Runs a script in a container that Gantry does not know, with the volume at <c>/d</c>.</summary>
    internal Task<string> RunOnEngineAsync(string node, string volume, string script) =>
        GetMachine(node)
            .Engine.RunDockerAsync(
                Ct,
                "run",
                "--rm",
                "--network",
                "none",
                "-v",
                $"{volume}:/d",
                "busybox:1.36",
                "sh",
                "-c",
                script
            );

    internal async Task<VolumeItem> InspectAsync(string volume) =>
        JsonSerializer.Deserialize(
            await Cluster.Server.Api.GetTextAsync(VolumeApi.Get.Bind(volume), Ct),
            ApiJsonContext.Default.VolumeItem
        )!;

    /// <summary>
    /// Waits until both the store and the kernel show one running task of the stack, and the task has logged its start.
    /// </summary>
    internal async Task<(string Node, ClusterContainer Container)> WaitForTaskAsync(
        string stack,
        ClusterContainer? otherThan = null
    )
    {
        var (task, _) = await Eventually.FindAsync(
            async ct =>
                (await Cluster.Server.Api.GetTasksAsync(stack, all: false, ct)).SingleOrDefault(t =>
                    t.InService
                    && $"{t.Id}" != otherThan?.TaskId
                    && Cluster.Running().Where(c => c.Stack == stack).ToList() is [var only]
                    && only.TaskId == $"{t.Id}"
                ),
            3 * Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync($"a task of {stack} runs"),
            Ct
        );
        var container = Cluster.Running().Single(c => c.Stack == stack);
        await GetMachine(task.Node!)
            .Engine.RunDockerAsync(Ct, "exec", container.Id, "sh", "-c", "until pidof sleep; do usleep 50000; done");
        return (task.Node!, container);
    }

    internal Task WaitAsync(Func<Task<bool>> condition, string claim) =>
        Eventually.HoldsAsync(
            _ => condition(),
            3 * Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync(claim),
            Ct
        );
}
