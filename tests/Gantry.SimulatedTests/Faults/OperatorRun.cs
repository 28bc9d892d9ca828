using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Backups;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Microsoft.Extensions.Logging;
using Xunit.Sdk;

namespace Gantry.SimulatedTests.Faults;

/// <summary>Runs the steps of an operator who confirms every question, and checks two rules after each.</summary>
/// <remarks>
/// <list type="number">
/// <item>Loss: a write that was in some copy is still in one, unless its machine is gone or a command has listed that copy.</item>
/// <item>Label: the writes before the time that a volume shows as its backup can be restored.</item>
/// </list>
/// </remarks>
internal sealed class OperatorRun(Shop shop)
{
    private const int StepsPerRun = 16;

    private static readonly Dictionary<OperatorStep, string> Policies = new()
    {
        [OperatorStep.KeepOne] =
            "{standby: {interval: 20s}, backup: {schedule: 'off', keep: 1, keep_daily: 0, keep_weekly: 0}}",
        [OperatorStep.DumpOnly] = "{backup: {schedule: 'off', dump: dump}}",
        [OperatorStep.NoPolicy] = "{}",
    };

    /// <summary>Most commands apply only after a fault, so steps are drawn in groups.</summary>
    private static readonly string[] Groups =
    [
        "BackUp",
        "Move",
        "Move, Week",
        "BackUp, Restore",
        "Restore, BackUp",
        "Redeploy",
        "RedeployWithoutVolumes, BackUp",
        "PruneAndRedeploy",
        "KeepOne",
        "DumpOnly, BackUp",
        "NoPolicy",
        "Week",
        "HomeOff",
        "HomeOff, RemoveLostNodes",
        "HomeOff, Reset",
        "HomeOff, FailOver",
        "HomeOff, RemoveLostNodes, Redeploy",
        "HomeOff, RemoveLostNodes, Reset",
        "NodesOn",
        "NodesOn, Week",
        "UseStale",
    ];

    private readonly CopyLedger _ledger = new(shop);
    private readonly List<TestNode> _nodes = [.. shop.Cluster.Nodes];
    private List<CopyLedger.Copy> _copies = [];

    private TestNode Home => shop.Cluster.History.Last().Node;

    public static List<OperatorStep> Generate(int seed) =>
        ParseList(string.Join(", ", new Random(seed).GetItems(Groups, StepsPerRun)))[..StepsPerRun];

    public static List<OperatorStep> ParseList(string text) => [.. text.Split(", ").Select(Enum.Parse<OperatorStep>)];

    /// <returns>The first rule that was broken, as <c>RULE: DETAILS</c>; null if none was.</returns>
    public static async Task<string?> FindViolationAsync(List<OperatorStep> steps)
    {
        await Restic.SkipIfMissingAsync();
        try
        {
            await using var shop = await Shop.StartAsync(Policies[OperatorStep.KeepOne], nodes: 4);
            shop.Exec = _ => new(0, "dump");
            var run = new OperatorRun(shop);
            foreach (var step in steps)
            {
                if (await run.RunAsync(step) is { } violation)
                    return $"{violation} after {step}";
            }

            return null;
        }
        catch (XunitException ex)
        {
            return $"Error: {ex.Message}";
        }
    }

    private async Task<string?> RunAsync(OperatorStep step)
    {
        _ledger.Write();
        // Long enough for a sync of the standby copies. The next row is only in the home.
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(25));
        _ledger.Write();
        _copies.AddRange(await _ledger.ListCopiesAsync(_nodes));
        shop.Cluster.Log("test", LogLevel.Information, $"{step}", null);
        await (step < OperatorStep.Week ? ChangeAsync(step) : DisturbAsync(step));
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        var expected = _copies
            .Where(copy => copy.Node is null || _nodes.Contains(copy.Node))
            .SelectMany(copy => copy.Rows);
        _copies = await _ledger.ListCopiesAsync(_nodes);
        return expected.Except(_copies.SelectMany(copy => copy.Rows)).FirstOrDefault() is { } lost
            ? $"Loss: no copy has the row '{lost}'"
            : await FindWrongLabelAsync();
    }

    private async Task<string?> FindWrongLabelAsync()
    {
        var saved = _copies.Where(copy => copy.Node is null).SelectMany(copy => copy.Rows).ToHashSet();
        var volumes = await shop.Cluster.ListAsync<VolumeItem>("volume ls");
        return (
            from volume in volumes
            from container in shop.Cluster.RunningContainers("shop_db")
            from row in CopyLedger.Read(container.Node, volume.Name)
            where CopyLedger.GetTime(row) < volume.BackedUpAt && !saved.Contains(row)
            select $"Label: {volume.Name} is shown as saved, but no backup has the row '{row}'"
        ).FirstOrDefault();
    }

    private Task ChangeAsync(OperatorStep step)
    {
        var other = _nodes.LastOrDefault(node => node.IsRunning && node != Home) ?? Home;
        return step == OperatorStep.BackUp ? TryRunAsync("backup run shop_db --no-pin")
            : step == OperatorStep.Move ? TryRunAsync($"volume move shop_data --to {other} --detach")
            : step == OperatorStep.Restore ? TryRunAsync("backup restore shop_db --yes --detach")
            : Policies.TryGetValue(step, out var policy) ? DeployAsync(policy)
            : RedeployAsync(step);
    }

    private async Task DisturbAsync(OperatorStep step)
    {
        if (step == OperatorStep.Week)
            await shop.Cluster.SkipAsync(TimeSpan.FromDays(8));
        else if (step == OperatorStep.HomeOff && Home is { IsRunning: true, IsRunningManager: false })
            Home.PowerOff();
        else if (step == OperatorStep.FailOver)
            await TryRunAsync("volume failover shop_data --yes --detach");
        else if (step is OperatorStep.Reset or OperatorStep.UseStale)
            await ReplaceHomesAsync(isReset: step == OperatorStep.Reset);
        else if (step != OperatorStep.HomeOff)
            await HandleLostNodesAsync(removes: step == OperatorStep.RemoveLostNodes);
    }

    private async Task ReplaceHomesAsync(bool isReset)
    {
        var stale = _copies
            .Find(copy => copy is { Name: "shop_data", Node.IsRunning: true } && copy.Node != Home)
            ?.Node;
        foreach (var volume in isReset || stale is not null ? Shop.Volumes : [])
            await TryRunAsync(isReset ? $"volume reset {volume} --yes" : $"volume use {volume} --node {stale} --yes");
    }

    private async Task HandleLostNodesAsync(bool removes)
    {
        foreach (var node in _nodes.FindAll(node => !node.IsRunning))
            await (removes ? shop.RunAsync($"node rm {node} --force") : node.StartAsync());
        _nodes.RemoveAll(node => !node.IsRunning);
    }

    private async Task RedeployAsync(OperatorStep step)
    {
        await (
            step == OperatorStep.RedeployWithoutVolumes
                ? DeleteAsync("stack rm shop --volumes --detach")
                : TryRunAsync("stack rm shop --yes --detach")
        );
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        if (step == OperatorStep.PruneAndRedeploy)
            await DeleteAsync("volume prune");
        await DeployAsync(policy: null);
    }

    private async Task DeleteAsync(string command)
    {
        var listed = (await TryRunAsync($"{command} --dry-run")).Split(' ', '\n', ':');
        _copies.RemoveAll(copy => listed.Contains(copy.Name));
        await TryRunAsync($"{command} --yes");
    }

    /// <param name="policy">Null for the last one.</param>
    private Task<string> DeployAsync(string? policy)
    {
        if (policy is not null)
            shop.Cluster.WriteFile("compose.yaml", Shop.Compose(policy));
        return TryRunAsync("deploy shop --yes --detach --allow-empty-volumes");
    }

    private async Task<string> TryRunAsync(string command)
    {
        var result = await shop.Cluster.TryRunAsync(command);
        Assert.False(
            result.ExitCode == ExitCode.Usage || result.Error.Contains("Unexpected error", StringComparison.Ordinal),
            $"gantry {command}: {result.Error}"
        );
        return result.Out;
    }
}
