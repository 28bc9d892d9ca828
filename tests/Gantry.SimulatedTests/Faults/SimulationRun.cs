using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Nodes;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Microsoft.Extensions.Logging;
using Xunit.Sdk;

namespace Gantry.SimulatedTests.Faults;

/// <summary>Runs a list of steps on a new cluster with the default timeouts, ends all faults, and checks the result.</summary>
internal sealed class SimulationRun(TestCluster cluster, Workload workload, ClusterChecker checker)
{
    /// <summary>They end before the deadline of an update, whose rollback would hide that it was stuck.</summary>
    private const int MaxRepairRounds = 16;

    private readonly Dictionary<string, string> _versions = [];
    private readonly TestNode _spare = cluster.AddMachine();
    private int _lastVersion;

    private IEnumerable<TestNode> Nodes => cluster.Nodes.Take(Step.Nodes);

    /// <inheritdoc cref="Workload.Violation"/>
    public static async Task<string?> FindViolationAsync(int managers, List<Step> steps)
    {
        if (steps.Exists(step => step.Kind == StepKind.BackUp))
            await Restic.SkipIfMissingAsync();
        try
        {
            await using var cluster = await TestCluster.StartAsync(Step.Nodes, managers);
            if (steps.Exists(step => Step.DiskKinds.Contains(step.Kind)))
                await MoveToSmallDisksAsync(cluster);
            await using var alerts = await AlertReceiver.StartAsync(cluster);
            var workload = new Workload(cluster, protectsData: steps.Any(step => Step.DataKinds.Contains(step.Kind)));
            await new SimulationRun(cluster, workload, new ClusterChecker(cluster, workload, alerts)).RunAsync(steps);
            return workload.Violation;
        }
        catch (Exception ex) when (ex is XunitException or NodeException)
        {
            return $"Error: {ex.Message}";
        }
    }

    private static async Task MoveToSmallDisksAsync(TestCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            await node.MoveToSmallDiskAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        }
    }

    private static IEnumerable<string> SelectStacks(List<Step> steps) =>
        steps.Exists(step => step.Choice == Workload.HostFolderStack || Step.OutageKinds.Contains(step.Kind))
            ? Workload.Stacks
            : Workload.Stacks.Take(Workload.HostFolderStack);

    private async Task RunAsync(List<Step> steps)
    {
        foreach (var stack in SelectStacks(steps))
            await DeployAsync(stack);

        // The first migration still runs when the steps begin.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        foreach (var step in steps.TakeWhile(_ => workload.Violation is null))
        {
            cluster.Log(step.Kind > StepKind.Heal ? "fault" : "test", LogLevel.Information, $"{step}", null);
            await (step.Kind < StepKind.Heal ? RunCommandAsync(step) : DisturbAsync(step));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(step.Seconds));
            if (workload.ProtectsData)
                workload.WriteRows();
        }

        if (workload.Violation is null)
        {
            await checker.CheckTruthAsync();

            // By now Gantry knows which members are down, so this update must keep the budget.
            await DeployAsync("quorum");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        }

        if (workload.Violation is null && await RepairAsync())
            await checker.CheckConvergenceAsync(_versions);
        if (workload is { Violation: null, ProtectsData: true })
            await CheckBackupsAsync();
        if (workload.Violation is not null && await checker.FindLeaderAsync() is { } leader)
            cluster.Log(
                "events",
                LogLevel.Information,
                (await cluster.TryRunAsync("events --limit 500", leader)).Out,
                null
            );
    }

    private Task RunCommandAsync(Step step)
    {
        var (node, stack) = (cluster.Nodes[step.Node], Workload.Stacks[step.Choice]);
        return step switch
        {
            { Kind: StepKind.Deploy } => DeployAsync(stack),
            { Kind: StepKind.DeployBroken } => ChangeAsync(stack, WriteDeploy(stack, "broken")),
            { Kind: StepKind.RollBack } => ChangeAsync(stack, $"stack rollback {stack} --detach"),
            { Kind: StepKind.Remove } when stack != "quorum" => ChangeAsync(stack, $"stack rm {stack} --yes --detach"),
            { Kind: StepKind.Scale } => TryRunAsync($"service scale web_app={1 + step.Choice} --detach"),
            { Kind: StepKind.Drain } => TryRunAsync($"node drain {node} --move-volumes --timeout 20s"),
            { Kind: StepKind.Move } => TryRunAsync(
                $"volume move {(step.Choice == 0 ? "db_data" : $"quorum_{step.Choice}")} --to {node} --detach"
            ),
            { Kind: StepKind.BackUp } => TryRunAsync("backup run db_app"),
            { Kind: StepKind.FailOver } => FailOverAsync(),
            { Kind: StepKind.Promote } => TryRunAsync($"node promote {node}"),
            { Kind: StepKind.Demote } => TryRunAsync($"node demote {node}"),
            _ => Task.CompletedTask,
        };
    }

    // As the command advises, the home is switched off first.
    private async Task FailOverAsync()
    {
        if (cluster.History.LastOrDefault(container => container.Service == "db_app") is not { Node: var home })
            return;
        workload.DisturbedAt = cluster.Time.Clock.GetUtcNow();
        home.PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        workload.DisturbedAt = cluster.Time.Clock.GetUtcNow();
        if (await checker.FindLeaderAsync() is not { } leader)
            return;
        var plan = await cluster.TryRunAsync("volume failover db_data --dry-run", leader);
        if (plan.Error.Split("The writes since ") is not [_, var rest])
            return;
        workload.MayLoseAfter = DateTimeOffset.Parse(rest.Split(" will")[0], CultureInfo.InvariantCulture);
        await TryRunAsync("volume failover db_data --yes --detach");
    }

    private async Task CheckBackupsAsync()
    {
        var local = $"{(await checker.FindLeaderAsync())!.Settings.DataDirectory}/";
        foreach (var item in await cluster.ListAsync<BackupFileItem>("backup ls"))
        {
            if (item.Backup is { } backup && item.Location.StartsWith(local, StringComparison.Ordinal))
                workload.Check(
                    workload.HasWritesUntil(
                        (await cluster.RunAsync($"backup cat {backup.Id} rows")).Out,
                        backup.CreatedAt
                    ),
                    $"Durability: backup {backup.Id} lacks a write from before it began"
                );
        }
    }

    private async Task DisturbAsync(Step step)
    {
        var node =
            step.Node == Step.Latest
                ? cluster.History.Last(container => container.IsRunning && container.Node != _spare).Node
                : cluster.Nodes[step.Node];
        workload.DisturbedAt = cluster.Time.Clock.GetUtcNow();
        if (step.Kind == StepKind.Heal)
            await HealAsync(node);
        else if (step.Kind == StepKind.Terminate)
            await node.StopAsync();
        else if (step.Kind is StepKind.Crash or StepKind.StopContainer)
            await EndContainerAsync(step);
        else if (step.Kind < StepKind.Crash)
            Break(node, step);
        else if (step.Kind == StepKind.Blackout)
            await BlackOutAsync();
        else if (step.Kind == StepKind.BootAlone)
            await BootAloneAsync();
        else if (await RepairAsync())
            await DisturbRepairedAsync(node, step);
        workload.DisturbedAt = cluster.Time.Clock.GetUtcNow();
    }

    private Task DisturbRepairedAsync(TestNode node, Step step) =>
        step switch
        {
            { Kind: StepKind.Clone } => CloneAsync(node),
            { Kind: StepKind.LoseRegistry } => LoseRegistryAsync(step),
            { Kind: StepKind.CrashOnFullDisk } => CrashOnFullDiskAsync(node, step),
            _ => SetBackAsync(isRestore: step.Kind == StepKind.Restore),
        };

    private async Task BootAloneAsync()
    {
        foreach (var manager in Nodes.Where(node => node.IsRunningManager))
            manager.PowerOff();
        // The workers finish the stops that they were given.
        await AdvanceDisturbedAsync(seconds: 45);
        var workers = Nodes.Where(node => node is { IsRunning: true, Engine.Gate.IsDown: false }).ToList();
        var safe = cluster
            .RunningContainers()
            .FindAll(container => workers.Contains(container.Node) && workload.MayBootAlone(container));

        workers.ForEach(worker => worker.PowerOff());
        foreach (var worker in workers)
            await worker.StartAsync();
        await AdvanceDisturbedAsync(seconds: 20);
        checker.CheckAvailability(safe);
    }

    private async Task LoseRegistryAsync(Step step)
    {
        if (cluster.RunningContainers($"{Workload.Stacks[step.Choice]}_app") is not [var victim, ..])
            return;
        workload.DisturbedAt = cluster.Time.Clock.GetUtcNow();
        foreach (var node in Nodes)
            node.Engine.CutOffRegistries();
        await victim.Node.Engine.Containers.RemoveAsync(
            victim.Id,
            force: true,
            volumes: false,
            TestContext.Current.CancellationToken
        );
        await AdvanceDisturbedAsync(seconds: 70);
        checker.CheckAvailability([victim]);
        foreach (var node in Nodes)
            node.Engine.Gate.Fault = _ => null;
    }

    private async Task CrashOnFullDiskAsync(TestNode node, Step step)
    {
        var safe = cluster.RunningContainers().FindAll(Workload.IsWorkingService);
        var victims = safe.FindAll(container => container.Service == $"{Workload.Stacks[step.Choice]}_app");
        var keepsQuorum = !node.IsRunningManager || Nodes.Count(other => other.IsRunningManager) > 2;
        workload.DisturbedAt = cluster.Time.Clock.GetUtcNow();
        node.FillDisk(affectsEngine: true);
        victims.ForEach(victim => victim.Exit(1));
        await AdvanceDisturbedAsync(seconds: 70);
        checker.CheckAvailability(
            safe.Except(victims.Where(victim => victim.Node == node && !(keepsQuorum && Workload.IsStateless(victim))))
        );
        await checker.CheckTruthAsync();
    }

    private Task AdvanceDisturbedAsync(int seconds)
    {
        workload.DisturbedAt = cluster.Time.Clock.GetUtcNow().AddSeconds(seconds);
        return cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));
    }

    private void Break(TestNode node, Step step)
    {
        if (step.Kind == StepKind.PowerOff)
            node.PowerOff();
        else if (step.Kind == StepKind.Kill)
            node.Kill();
        else if (step.Kind == StepKind.Unplug)
            node.Disconnect();
        else if (step.Kind == StepKind.CutLink)
            node.Disconnect(cluster.Nodes[step.Choice % Step.Nodes]);
        else if (step.Kind == StepKind.StopEngine)
            node.Engine.GoDown(withContainers: step.Choice > 0);
        else if (step.Kind == StepKind.FillDisk)
            node.FillDisk(affectsEngine: step.Choice % 2 == 1);
        else if (node.IsRunning)
            node.Kernel.MeshFault = "WireGuard cannot be set up.";
    }

    private async Task EndContainerAsync(Step step)
    {
        var running = cluster
            .RunningContainers($"{Workload.Stacks[step.Choice]}_app")
            .OrderBy(container => container.Slot)
            .ToList();
        if (running.Count == 0)
            return;
        var victim = running[step.Node % running.Count];

        // Without a worker to see the signal, nothing tells a stop from a completion.
        var isStopped =
            step.Kind == StepKind.StopContainer && victim.Node is { IsRunning: true, Engine.Gate.IsDown: false };
        if (isStopped)
            await victim.Node.Engine.Containers.KillAsync(victim.Id, "15", TestContext.Current.CancellationToken);
        victim.Exit(isStopped ? 0 : 1);
    }

    private async Task HealAsync(TestNode node)
    {
        workload.DisturbedAt = cluster.Time.Clock.GetUtcNow();
        node.FreeDisk();
        node.Reconnect();
        foreach (var other in Nodes)
            node.Reconnect(other);
        if (node.Engine.Gate.IsDown)
            node.Engine.ComeUp();
        if (!node.IsRunning)
            await node.StartAsync();
        node.Kernel.MeshFault = null;
    }

    private async Task BlackOutAsync()
    {
        foreach (var worker in Nodes.Where(node => !node.IsRunningManager))
            worker.PowerOff();
        await checker.CheckTruthAsync();
    }

    private async Task SetBackAsync(bool isRestore)
    {
        var copies = Nodes
            .Where(node => node.IsRunningManager)
            .ToDictionary(node => node, node => node.CopyDataDirectory());
        var (leader, backup) = ((await checker.FindLeaderAsync())!, await cluster.BackUpAsync());
        await cluster.DeployAsync("newer", "services: {each: {image: 'sim:runs', deploy: {mode: global}}}");
        foreach (var (node, copy) in copies)
            node.ReplaceDataDirectory(isRestore ? node.CopyDataDirectory() : copy);
        await leader.StartAsync(isRestore ? backup : null);
        foreach (var node in copies.Keys.Where(node => node != leader))
            await node.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        workload.Check(
            cluster.RunningContainers("newer_each").Count == Step.Nodes,
            "Durability: a stack was removed unasked"
        );

        // Until a restore is confirmed, the other managers have a leader of their own.
        await TryRunAsync("cluster confirm-restore --force --yes", isRestore ? leader : null);
    }

    private async Task CloneAsync(TestNode original)
    {
        if (original.IsRunningManager)
            return;
        _spare.Settings = _spare.Settings with { Join = original.Settings.Join };
        _spare.ReplaceDataDirectory(original.CopyDataDirectory());
        await _spare.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        await original.StopAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        workload.Check(
            (await cluster.GetAsync<NodeItem>($"node inspect {original}")).Address == original.Address,
            $"Data: a clone has taken the place of {original}"
        );
        _spare.PowerOff();
    }

    /// <summary>Ends all faults, and does what the conditions say until there are none.</summary>
    private async Task<bool> RepairAsync()
    {
        foreach (var node in Nodes)
            await HealAsync(node);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        foreach (var node in Nodes)
            await cluster.RunAsync($"node update {node} --availability active");
        for (var round = 0; round < MaxRepairRounds && workload.Violation is null; round++)
        {
            var conditions = await cluster.ListAsync<Condition>("conditions");
            var updating = (await cluster.ListAsync<StackItem>("stack ls"))
                .Where(stack => stack.State is "updating" or "removing")
                .Select(stack => stack.Name)
                .ToList();
            foreach (var condition in conditions.Where(condition => !updating.Contains(condition.Stack ?? "")))
                await FixAsync(condition);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
            if (conditions.Count + updating.Count == 0 && await cluster.ListConditionsAsync() is [])
                return true;
        }

        workload.Check(
            false,
            $"Convergence: {(await cluster.RunAsync("conditions --no-trunc")).Out}{(await cluster.RunAsync("service ls --no-trunc")).Out}"
        );
        return false;
    }

    private Task FixAsync(Condition condition) =>
        condition switch
        {
            {
                Type: ConditionType.ReleaseFailed or ConditionType.CrashLoop or ConditionType.FrequentRestarts,
                Stack: { } stack
            } => DeployAsync(stack),
            { Type: ConditionType.TasksRejected } => RestartEngineAsync(cluster[condition.Subject]),
            { Type: ConditionType.BackupFailed } => TryRunAsync($"backup run {condition.Subject}"),
            { Type: ConditionType.NodeCloned or ConditionType.JobFailed or ConditionType.ReplicasNotSpread } =>
                TryRunAsync(condition.Fix.Split(": gantry ")[^1]),
            _ => Task.CompletedTask,
        };

    private Task RestartEngineAsync(TestNode node)
    {
        workload.DisturbedAt = cluster.Time.Clock.GetUtcNow();
        return node.RestartEngineAsync();
    }

    private async Task DeployAsync(string stack)
    {
        var version = $"{++_lastVersion}";
        if (await ChangeAsync(stack, WriteDeploy(stack, version)))
            _versions[stack] = version;
    }

    private string WriteDeploy(string stack, string version)
    {
        cluster.WriteFile("compose.yaml", workload.Compose(stack, version));
        return $"deploy {stack} --yes --detach";
    }

    // A command that fails may still have taken effect.
    private Task<bool> ChangeAsync(string stack, string command)
    {
        _versions.Remove(stack);
        return TryRunAsync(command);
    }

    private async Task<bool> TryRunAsync(string command, TestNode? on = null)
    {
        if ((on ?? await checker.FindLeaderAsync()) is not { } leader)
            return false;
        var result = await cluster.TryRunAsync(command, leader);
        workload.Check(
            result.ExitCode != ExitCode.Usage && !result.Error.Contains("Unexpected error", StringComparison.Ordinal),
            $"Error: gantry {command}: {result.Error}"
        );
        return result.ExitCode == ExitCode.Ok;
    }
}
