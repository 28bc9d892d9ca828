using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.SystemTests.LongRuns;

/// <summary>
/// The projects of <c>projects.txt</c> under Compose on a machine of its own, and on three nodes that cannot see their files.
/// </summary>
[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Stateful)]
public sealed class ComposeComparisonTests : IAsyncDisposable
{
    private const string Functions =
        """list() { find "$@" -printf '%p %y %U:%G %m\n' | sort; find "$@" -type f | sort | xargs -r cksum; }""";

    private readonly DirectoryInfo _composeFolder = Directory.CreateTempSubdirectory("gt-compose-");
    private LabCluster? _cluster;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private LabCluster Cluster => _cluster!;

    private LabMachine ComposeMachine => Cluster.Lab.Machines[^1];

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _composeFolder.Delete(recursive: true);
    }

    [Fact]
    public async Task Files_owners_environment_names_and_data_agree_after_start_crash_update_and_reboot()
    {
        Assert.SkipUnless(LongRun.IsEnabled, "Run it with ./dev test-long stateful.");
        _cluster = await LabCluster.StartAsync(workers: 2, Ct, spares: 1);
        await HostTool.RunAsync(
            Ct,
            "sh",
            "-c",
            @"printf 'FROM lab/debian:12\nCOPY prometheus /usr/bin/' | docker build -q -t lab/prometheus:2 -f - /opt/monitor-programs/usr/bin"
        );
        await ShopImages.LoadAsync([.. ShopImages.All, "lab/prometheus:2"], Cluster.Lab.Machines, Ct);

        await DeployAsync("v1");
        var count = ComposeMachine.Engine.GetRunningIds().Count;
        await CompareAsync("start", count);

        foreach (var engine in Cluster.Lab.Machines.Select(machine => machine.Engine))
            await HostTool.RunAsync(
                Ct,
                [
                    "kill",
                    "-KILL",
                    .. (
                        await engine.RunDockerAsync(Ct, ["inspect", "-f", "{{.State.Pid}}", .. engine.GetRunningIds()])
                    ).Split('\n'),
                ]
            );
        await CompareAsync("crash", count);

        await DeployAsync("v2");
        await CompareAsync("update", count);

        await RebootAsync();
        await CompareAsync("reboot", count);
    }

    private static async Task<string> WriteProjectsAsync(string folder, string version, bool hasSubpaths)
    {
        var text = await File.ReadAllTextAsync($"{ClusteredStoreTests.GetFolder()}/projects.txt", Ct);
        foreach (var entry in text.Split("\n-- ").Skip(1).Select(file => $"{file}\n".Split('\n', 2)))
        {
            var (header, content) = (entry[0].Split(' '), entry[1].Replace("v1", version, StringComparison.Ordinal));
            var file = new FileInfo($"{folder}/projects/{header[0]}");
            if (
                (file.Exists && content == entry[1])
                || (!hasSubpaths && header[0].StartsWith("nested/", StringComparison.Ordinal))
            )
                continue;
            file.Directory!.Create();
            await File.WriteAllTextAsync(file.FullName, content, Ct);
            await HostTool.RunAsync(
                Ct,
                "sh",
                "-ec",
                $"chmod {header[1]} {file}; chown {header[2]}:{header[2]} {file} {file.Directory}"
            );
        }

        await HostTool.RunAsync(Ct, "sh", "-ec", $"cd {folder}; git init -q; [ {version} != v1 ] || git add projects");
        return $"{folder}/projects";
    }

    /// <summary>Runs the script of a label once in each service, as soon as it succeeds there.</summary>
    /// <returns>The output of all, by name.</returns>
    private static async Task<string> RunLabelAsync(IEnumerable<LabMachine> machines, string label, int count)
    {
        var (outputs, error) = (new SortedDictionary<string, string>(StringComparer.Ordinal), "");
        await Eventually.HoldsAsync(
            async ct =>
            {
                foreach (var engine in machines.Select(machine => machine.Engine))
                {
                    foreach (
                        var container in await engine.Engine.Containers.ListAsync(
                            EngineObjectFilter.None,
                            all: false,
                            ct
                        )
                    )
                    {
                        var name = GetServiceName(container.Labels);
                        if (outputs.ContainsKey(name))
                            continue;
                        var script =
                            $"{Functions}; id; env | grep -v ^HOSTNAME= | sort; {container.Labels.GetValueOrDefault(label)}";
                        var (exitCode, output, errors) = await HostTool.TryRunAsync(
                            ct,
                            "docker",
                            "-H",
                            $"unix://{engine.SocketPath}",
                            "exec",
                            container.Id,
                            "sh",
                            "-ec",
                            script
                        );
                        if (exitCode == 0)
                            outputs[name] = output;
                        else
                            error = $"{name}: {errors}";
                    }
                }

                return outputs.Count == count;
            },
            2 * Eventually.WaitTimeout,
            () =>
                Task.FromResult(
                    $"'{label}' has run in {count} services, not only in {string.Join(' ', outputs.Keys)}. {error}"
                ),
            Ct
        );
        return string.Concat(outputs.Select(output => $"# {output.Key}\n{output.Value}"));
    }

    private static string GetServiceName(IReadOnlyDictionary<string, string> labels) =>
        labels.TryGetValue(GantryObjectLabels.Stack, out var stack)
            ? $"{stack}_{labels[GantryObjectLabels.Service]}"
            : $"{labels["com.docker.compose.project"]}_{labels["com.docker.compose.service"]}";

    private async Task DeployAsync(string version)
    {
        // Older engines refuse nested writable sources: see docs/project-files.md.
        var hasSubpaths =
            EngineApiVersion.Parse((await ComposeMachine.Engine.Engine.GetVersionAsync(Ct)).ApiVersion)
            >= new EngineApiVersion(1, 45);
        foreach (
            var (folder, command) in new[]
            {
                (_composeFolder.FullName, $"docker-compose-5.5.1 -H unix://{ComposeMachine.Engine.SocketPath} up -d"),
                (Cluster.ClientFolder, $"gantry --host unix://{Cluster.Server.SocketPath} deploy --yes"),
            }
        )
        {
            foreach (var project in Directory.GetDirectories(await WriteProjectsAsync(folder, version, hasSubpaths)))
                (await new GantryCommand(folder).RunScriptAsync($"cd {project}; {command}", Ct)).ExpectSuccess();
        }
    }

    private async Task CompareAsync(string phase, int count)
    {
        List<string> outputs = [];
        foreach (var machines in new[] { [ComposeMachine], Cluster.Lab.Machines.SkipLast(1) })
        {
            await RunLabelAsync(machines, "write", count);
            outputs.Add(await RunLabelAsync(machines, "read", count));
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"== Compose after the {phase}\n{outputs[0]}");
        Assert.Equal(outputs[0], outputs[1]);
    }

    private async Task RebootAsync()
    {
        await Task.WhenAll(Cluster.Lab.Machines.Select(machine => machine.PowerOffAsync(Ct)));
        await Task.WhenAll(Cluster.Lab.Machines.Select(machine => machine.PowerOnAsync(Ct)));
        await Cluster.Server.StartAgainAsync(Ct);
        foreach (var worker in Cluster.Workers)
            worker.StartAgain();
    }
}
