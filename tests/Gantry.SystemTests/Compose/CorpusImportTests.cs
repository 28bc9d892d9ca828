using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Compose;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.SystemTests.Labs;
using Gantry.Testing.Compose;
using Gantry.Wire;

namespace Gantry.SystemTests.Compose;

/// <summary>Stack files of other people go through a real Swarm, and are compared with what the import writes.</summary>
/// <remarks>The Swarm's node is paused, because the files mount folders of the host. So this is a dry run of the import.</remarks>
public sealed partial class CorpusImportTests(ITestOutputHelper output)
{
    private const int Stacks = 20;
    private const int MinExact = 18;

    [Fact]
    public async Task The_imported_file_has_the_services_of_the_original_apart_from_what_Swarm_drops()
    {
        var root = CorpusRoot.Find();
        Assert.SkipWhen(root is null, "The corpus is not here: set GANTRY_CORPUS.");
        await using var lab = await ProvisioningLab.StartAsync(workers: 0);
        await lab.RunAsync($"docker swarm init --availability pause --advertise-addr {lab.Machines[0].Address}");

        var (compared, exact) = (0, 0);
        foreach (var path in ListStackFiles(root).TakeWhile(_ => compared < Stacks))
        {
            using var project = CorpusProject.Create(root, path);
            var name = $"s{compared}";
            if (await TryDeployAsync(lab, project, name) is not { } original)
                continue;

            await lab.TryRunAsync($"gantry import swarm {name} --node m1 --dry-run");
            var imported = await TryReadAsync(lab, $"imported/{name}/compose.yaml", name);
            await RemoveAllAsync(lab);
            var differences = Describe(original)
                .Except(Describe(imported))
                .Select(line => $"- {line}")
                .Concat(Describe(imported).Except(Describe(original)).Select(line => $"+ {line}"))
                .ToList();
            output.WriteLine(
                $"{path}: {(differences.Count == 0 ? "exact" : string.Concat(differences.Select(line => $"\n  {line}")))}"
            );
            (compared, exact) = (compared + 1, exact + (differences.Count == 0 ? 1 : 0));
            Assert.Equal(original.Services.Select(s => s.Name), imported?.Services.Select(s => s.Name));
        }

        Assert.Equal(Stacks, compared);
        Assert.True(exact >= MinExact, $"Only {exact} of {Stacks} are exact.");
    }

    // One file of each folder that is written for Swarm and that 'docker stack config' accepts, in the order of the index.
    private static List<string> ListStackFiles(string root)
    {
        using var index = JsonDocument.Parse(File.ReadAllText(Path.Combine(root, "index.json")));
        return
        [
            .. index
                .RootElement.EnumerateArray()
                .Where(entry =>
                    entry.GetProperty("kind").GetString() == "app"
                    && entry.TryGetProperty("stack_config", out var oracle)
                    && oracle.GetProperty("ok").GetBoolean()
                )
                .Select(entry => entry.GetProperty("path").GetString()!["files/".Length..])
                .Where(path =>
                    File.ReadAllText(Path.Combine(root, "files", path)).Contains("deploy:", StringComparison.Ordinal)
                )
                .DistinctBy(Path.GetDirectoryName),
        ];
    }

    /// <returns>What Gantry reads from the file; null if Gantry or Swarm refuses it.</returns>
    private static async Task<StackSpec?> TryDeployAsync(ProvisioningLab lab, CorpusProject project, string name)
    {
        // Swarm reads no .env, so neither tool gets one.
        File.Delete(Path.Combine(project.Folder, ".env"));
        var ct = TestContext.Current.CancellationToken;
        var text = await File.ReadAllTextAsync(project.File, ct);
        await File.WriteAllTextAsync(project.File, ImageRegex().Replace(text, "${1}localhost/busybox:1"), ct);
        if (await TryReadAsync(lab, project.File, name) is not { } stack)
            return null;

        string[] script =
        [
            .. stack
                .Networks.Where(n => n is { External: true, Name: not ("host" or "bridge") })
                .Select(n => $"docker network create -d overlay {n.Name}"),
            .. stack.Secrets.Where(s => s.External).Select(s => $"echo value | docker secret create {s.Name} -"),
            .. stack.Configs.Where(c => c.External).Select(c => $"echo value | docker config create {c.Name} -"),
            $"docker stack deploy --resolve-image never -c {project.File} {name}",
        ];
        if ((await lab.TryRunAsync(string.Join('\n', script))).ExitCode == 0)
            return stack;

        await RemoveAllAsync(lab);
        return null;
    }

    private static async Task<StackSpec?> TryReadAsync(ProvisioningLab lab, string file, string name) =>
        await lab.TryRunAsync($"gantry stack config -f {file} -p {name} --allow-outside")
            is { ExitCode: 0, Output: var text }
        && ComposeReader.Read(
            name,
            new Bundle([new BundleFile("compose.yaml", text)], [], new Dictionary<string, string>(), [])
        )
            is ComposeReadResult.ValidStack(var stack, _)
            ? stack
            : null;

    private static Task RemoveAllAsync(ProvisioningLab lab) =>
        lab.WaitAsync(
            """
            for kind in service secret config; do docker $kind ls -q | xargs -r docker $kind rm; done
            docker network ls -f driver=overlay --format '{{.Name}}' | { grep -vx ingress || true; } | xargs -r docker network rm
            """
        );

    private static IEnumerable<string> Describe(StackSpec? stack) =>
        (stack?.Services ?? []).Select(service => JsonWithoutDefaults.Write(AsInSwarm(service)));

    /// <summary>Removes what Swarm does not store, and fills in what it cannot leave unset.</summary>
    private static ServiceSpec AsInSwarm(ServiceSpec service)
    {
        var container = service.Container;
        return service with
        {
            Build = null,
            ContainerName = null,
            DependsOn = [],
            Links = [],
            EndpointMode = service.EndpointMode == EndpointMode.Vip ? null : service.EndpointMode,
            Update = AsInSwarm(service.Update),
            Rollback = AsInSwarm(service.Rollback),
            Ports = [.. service.Ports.OrderBy(port => $"{port}", StringComparer.Ordinal)],
            Container = container with
            {
                Expose = [],
                Mounts =
                [
                    .. container
                        .Mounts.Select(mount => mount with { CreateHostPath = false })
                        .OrderBy(mount => mount.Target, StringComparer.Ordinal),
                ],
                Networks = [.. container.Networks.OrderBy(network => network.Network, StringComparer.Ordinal)],
                Secrets = AsInSwarm(container.Secrets),
                Configs = AsInSwarm(container.Configs),
                HostPorts = [.. container.HostPorts.OrderBy(port => $"{port}", StringComparer.Ordinal)],
            },
        };
    }

    private static UpdatePolicy? AsInSwarm(UpdatePolicy? policy) =>
        policy is null
            ? null
            : policy with
            {
                Order = policy.Order ?? UpdateOrder.StopFirst,
                FailureAction = policy.FailureAction ?? UpdateFailureAction.Pause,
            };

    private static List<SecretOrConfigMount> AsInSwarm(IEnumerable<SecretOrConfigMount> mounts) =>
        [
            .. mounts
                .Select(mount =>
                    mount with
                    {
                        Uid = mount.Uid ?? "0",
                        Gid = mount.Gid ?? "0",
                        Mode = mount.Mode ?? 0b100_100_100,
                    }
                )
                .OrderBy(mount => mount.Target, StringComparer.Ordinal),
        ];

    [GeneratedRegex(@"^(\s+image:\s*).*$", RegexOptions.Multiline)]
    private static partial Regex ImageRegex();
}
