using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Labs;

/// <summary>Real nodes, of which any can be promoted. The first founds the cluster.</summary>
internal sealed class ManagerCluster(Lab? lab, int size, CancellationToken ct) : IAsyncDisposable
{
    public IReadOnlyList<ManagerNode> Nodes { get; } =
    [.. Enumerable.Range(0, size).Select(i => new ManagerNode(i + 1, lab?.Machines[i]))];

    /// <summary>Creates nodes with engines, and starts none.</summary>
    public static async Task<ManagerCluster> CreateInLabAsync(int size, CancellationToken ct) =>
        new(await Lab.StartAsync(size, ct), size, ct);

    /// <summary>Before the start: keeps the load of other tests from causing elections, for a test that says who leads.</summary>
    public void TolerateLoad() => Nodes[0].Variables["GANTRY_ELECTION_TIMEOUT"] = "1s";

    /// <summary>Starts the first node, and sets the others to join it: as workers in a lab, otherwise as managers.</summary>
    public async Task FoundAsync(string failpoint = "")
    {
        Assert.SkipUnless(File.Exists(EtcdCluster.Program), "No etcd: run ./dev install test.");
        Nodes[0].Start(failpoint);
        await WaitForStatusAsync(Nodes[0], _ => true);
        var (command, role) = lab is null ? ("server", "manager") : ("worker", "worker");
        var token = await RunAsync(Nodes[0], $"gantry node token create -q --role {role} --uses {size}");
        foreach (var node in Nodes.Skip(1))
            node.Command = [command, "--join", Nodes[0].Address, "--token", token];
    }

    /// <summary>Like <see cref="FoundAsync"/>, and waits until all nodes have joined.</summary>
    public async Task StartAsync()
    {
        await FoundAsync();
        foreach (var node in Nodes.Skip(1))
            node.Start();
        await (lab is null ? WaitForManagersAsync(Nodes[0], size) : WaitForWorkersAsync(Nodes[0]));
    }

    /// <returns>The output of a shell script, which must succeed.</returns>
    public Task<string> RunAsync(ManagerNode node, string script) => RunAsync(node.Admin, script);

    /// <inheritdoc cref="RunAsync(ManagerNode, string)"/>
    public async Task<string> RunAsync(GantryCommand gantry, string script)
    {
        try
        {
            var outcome = await gantry.RunScriptAsync(script, ct);
            Assert.True(outcome.ExitCode == 0, Describe($"{script}\n{outcome}"));
            return outcome.Output.Trim();
        }
        catch (TimeoutException ex)
        {
            throw new TimeoutException(Describe($"{script}\ndid not end."), ex);
        }
    }

    /// <summary>Deploys through the first node, and waits for the result.</summary>
    public async Task DeployAsync(string stack, string compose)
    {
        await File.WriteAllTextAsync(Path.Combine(Nodes[0].Folder, "compose.yaml"), compose, ct);
        await RunAsync(Nodes[0], $"gantry stack deploy -c compose.yaml {stack}");
    }

    /// <returns>The leader, once it reaches this many managers.</returns>
    public async Task<ManagerNode> WaitForManagersAsync(ManagerNode asked, int count)
    {
        var status = await WaitForStatusAsync(asked, s =>
            s.Managers.Any(m => m.Role == ManagerItem.Leader)
            && s.Managers.Count(m => m is { IsReachable: true, Role: ManagerItem.Leader or ManagerItem.Follower })
                == count
        );
        return Nodes.Single(node => node.Name == status.Manager);
    }

    public Task WaitForWorkersAsync(ManagerNode asked) =>
        WaitUntilAsync(
            async () => (await asked.Api.GetNodesAsync(ct)).Items.Count(n => n.State == NodeState.Ready) == size,
            "all nodes are ready"
        );

    public async Task<ClusterStatus> WaitForStatusAsync(ManagerNode asked, Func<ClusterStatus, bool> condition)
    {
        ClusterStatus? last = null;
        var (status, _) = await Eventually.FindAsync(
            async token => (last = await asked.TryGetStatusAsync(token)) is { } read && condition(read) ? read : null,
            2 * Eventually.WaitTimeout,
            () =>
                Task.FromResult(
                    Describe($"the status on {asked.Name} changes from {last} {string.Join(' ', last?.Managers ?? [])}")
                ),
            ct
        );
        return status;
    }

    public Task WaitUntilAsync(Func<Task<bool>> condition, string claim) =>
        Eventually.HoldsAsync(_ => condition(), 2 * Eventually.WaitTimeout, () => Task.FromResult(Describe(claim)), ct);

    public Task WaitUntilAsync(Func<bool> condition, string claim) =>
        WaitUntilAsync(() => Task.FromResult(condition()), claim);

    /// <summary>Lists the running containers of a stack with their start times, so that a restart shows.</summary>
    public async Task<List<string>> ListContainersAsync(string stack)
    {
        var inspections =
            from node in Nodes
            from container in node.Machine.Engine.Running()
            where container.Stack == stack
            select node.Machine.Engine.RunDockerAsync(
                ct,
                "inspect",
                "-f",
                "{{.Name}} {{.State.StartedAt}}",
                container.Id
            );
        return [.. (await Task.WhenAll(inspections)).Order(StringComparer.Ordinal)];
    }

    /// <summary>Adds the end of each node's log to a failure message.</summary>
    public string Describe(string claim) =>
        string.Join(
            '\n',
            [
                claim,
                .. Nodes.SelectMany(node =>
                    node.Process.Log.Split('\n').TakeLast(60).Prepend($"--- log of {node.Name}")
                ),
            ]
        );

    public async ValueTask DisposeAsync()
    {
        if (lab is not null)
            await lab.DisposeAsync();
        foreach (var node in Nodes)
            await node.DisposeAsync();
    }
}
