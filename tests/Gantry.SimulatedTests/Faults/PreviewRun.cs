using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.SimulatedTests.Sources;
using Xunit.Sdk;

namespace Gantry.SimulatedTests.Faults;

/// <summary>Pushes, deletes and recreates branches under faults. No preview may touch production, and none may stay without its branch.</summary>
/// <remarks>A step is <c>KIND INDEX SECONDS</c>. The index chooses a branch or a node, and the seconds pass after the step.</remarks>
internal sealed class PreviewRun(BuiltShop shop)
{
    private const int Nodes = 3;

    private static readonly string[] Kinds =
    [
        "Push",
        "Push",
        "Push",
        "Push",
        "Delete",
        "Delete",
        "Release",
        "PowerOff",
        "Kill",
        "Unplug",
        "StopEngine",
        "CutGit",
        "Heal",
        "Heal",
        "Heal",
    ];

    private readonly TestCluster _cluster = shop.Cluster;

    /// <summary>The version of each branch that exists.</summary>
    private readonly Dictionary<string, string> _versions = new() { ["main"] = "v1" };
    private int _pushes = 1;

    public static List<string> Generate(int seed)
    {
        var random = new Random(seed);
        return
        [
            .. Enumerable
                .Range(0, 25)
                .Select(_ =>
                    $"{random.GetItems(Kinds, 1)[0]} {random.Next(Nodes)} {random.GetItems([0, 3, 6, 8, 12, 30], 1)[0]}"
                ),
        ];
    }

    /// <returns>Null if no rule was broken.</returns>
    public static async Task<string?> FindViolationAsync(int managers, List<string> steps)
    {
        try
        {
            await using var shop = await PreviewTests.StartAsync(Nodes, managers);
            await new PreviewRun(shop).RunAsync(steps);
            return null;
        }
        catch (XunitException ex)
        {
            return ex.Message;
        }
    }

    private async Task RunAsync(List<string> steps)
    {
        await _cluster.RunAsync($"node update {_cluster.Nodes[1]} --label-add gantry.build=true");
        await _cluster.RunAsync("env set -p shop URL=production --yes");
        var database = _cluster.RunningContainers("shop_db").Single();
        database.WriteFile("/data/rows", "1");

        foreach (var step in steps.Select(step => step.Split(' ')))
        {
            await TakeAsync(step[0], int.Parse(step[1]));
            await _cluster.AdvanceAsync(TimeSpan.FromSeconds(int.Parse(step[2])));
        }

        await HealAsync();
        await CheckVersionsAsync();
        var production = _cluster
            .RunningContainers()
            .Where(container => container.Service.StartsWith("shop_", StringComparison.Ordinal))
            .Select(container => container.Id)
            .ToList();
        for (var branch = 0; branch < Nodes; branch++)
            await TakeAsync("Delete", branch);
        await _cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        var traces = await shop.ListTracesAsync("shop-feature");
        Assert.True(traces is [], $"Orphan: {string.Join(", ", traces)}");
        Assert.True(
            production.SequenceEqual(_cluster.ListContainerIds()),
            "Availability: a removal has replaced a container of production"
        );
        Assert.True(
            _cluster.RunningContainers("shop_db").Single().ReadFile("/data/rows") == "1",
            "Durability: production has lost its data"
        );
        foreach (var container in _cluster.History)
            CheckIsolation(container);
    }

    private async Task TakeAsync(string kind, int index)
    {
        var (node, branch) = (_cluster.Nodes[index], $"feature/{index}");
        if (kind == "Push")
            await shop.Git.CommitToBranchAsync(branch, PreviewTests.Compose(_versions[branch] = $"b{++_pushes}"));
        else if (kind == "Release")
            await shop.Git.CommitAsync(
                "release",
                [("compose.yaml", PreviewTests.Compose(_versions["main"] = $"v{++_pushes}"))]
            );
        else if (kind == "Delete" && _versions.Remove(branch))
            await shop.Git.RunAsync($"git branch -D {branch}");
        else if (kind == "Heal")
            await HealAsync();
        else
            Break(kind, node);
    }

    private void Break(string kind, TestNode node)
    {
        if (kind == "PowerOff")
            node.PowerOff();
        else if (kind == "Kill")
            node.Kill();
        else if (kind == "Unplug")
            node.Disconnect();
        else if (kind == "StopEngine")
            node.Engine.GoDown(withContainers: true);
        else if (kind == "CutGit")
            shop.Git.Token = "unknown";
    }

    private async Task HealAsync()
    {
        shop.Git.Token = null;
        foreach (var node in _cluster.Nodes)
        {
            node.Reconnect();
            if (node.Engine.Gate.IsDown)
                node.Engine.ComeUp();
            if (!node.IsRunning)
                await node.StartAsync();
        }
    }

    // A fault may fail a build or a release. That must show, and the advice must mend it.
    private async Task CheckVersionsAsync()
    {
        await _cluster.AdvanceAsync(TimeSpan.FromMinutes(4));
        var sources = await _cluster.ListAsync<SourceItem>("source ls");
        Assert.True(
            sources.Count == _versions.Count,
            $"Convergence: {string.Join(", ", sources.Select(source => source.Stack))} for {string.Join(", ", _versions.Keys)}"
        );
        foreach (var source in sources)
        {
            if (source.State is "refused" or "failed")
                await _cluster.RunAsync($"source sync {source.Stack}", ExitCode.Ok);
            var (wanted, running) = (_versions[source.Preview?.Branch ?? "main"], shop.ListVersions(source.Stack));
            Assert.True(
                running.SequenceEqual([wanted]),
                $"Truth: {source.Stack} is {source.State}, and runs [{string.Join(", ", running)}] instead of {wanted}. {source.Problem}"
            );
        }
    }

    private void CheckIsolation(TestContainer container)
    {
        var stack = container.Service.Split('_')[0];
        var used = container
            .Details.Mounts.Select(mount => mount.Name)
            .OfType<string>()
            .Concat(container.Details.NetworkSettings.Networks.Keys);
        var foreign = used.FirstOrDefault(name =>
            name != "bridge"
            && name != $"gantry-build.{stack}"
            && !name.StartsWith($"{stack}_", StringComparison.Ordinal)
        );
        Assert.True(foreign is null, $"Isolation: {container} uses {foreign}");
        Assert.True(
            stack == "shop" || container.GetVariable("URL") != "production",
            $"Isolation: {container} has a variable of production"
        );
        Assert.True(
            container.Service != "shop_web" || shop.Builder.GetVersion(container)[0] == 'v',
            $"Isolation: {container} runs the image of a branch"
        );
    }
}
