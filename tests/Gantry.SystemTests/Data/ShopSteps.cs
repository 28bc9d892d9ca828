using Gantry.Cli.Output;
using Gantry.Model.Nodes;
using Gantry.SystemTests.Labs;

namespace Gantry.SystemTests.Data;

/// <summary>The faults and operations applied to the shop. Each step ends with all machines up and connected.</summary>
/// <param name="random">Chooses the victims, the targets and the length of outages.</param>
internal sealed class ShopSteps(ShopCluster shop, Random random)
{
    private int _version = 1;

    private LabCluster Cluster => shop.Cluster;

    /// <summary>Returns when the step is over; the shop may still be recovering.</summary>
    public Task RunAsync(ShopStep step, CancellationToken ct) =>
        step switch
        {
            ShopStep.KillContainer => KillContainerAsync(ct),
            ShopStep.KillWorker => KillWorkerAsync(ct),
            ShopStep.KillEngine => KillEngineAsync(ct),
            ShopStep.CutOffNode => CutOffNodeAsync(ct),
            ShopStep.RestoreElsewhere => RestoreElsewhereAsync(ct),
            ShopStep.Move => MoveAsync(ct),
            ShopStep.Drain => DrainAsync(ct),
            ShopStep.Release => ReleaseAsync(ct),
            ShopStep.FailRelease => FailReleaseAsync(ct),
            ShopStep.RollBack => RollBackAsync(ct),
            _ => throw new ArgumentOutOfRangeException(nameof(step)),
        };

    private async Task KillContainerAsync(CancellationToken ct)
    {
        // Exclude the scheduled report, which may exit by itself.
        var victims = Cluster
            .Lab.Machines.SelectMany(machine =>
                machine.Engine.Running().Select(container => (Machine: machine, Container: container))
            )
            .Where(v => !v.Container.Slot.Contains("_report", StringComparison.Ordinal))
            .OrderBy(v => v.Container.Slot, StringComparer.Ordinal)
            .ToList();
        var victim = random.Next(2) == 0 ? victims.Single(v => ShopCluster.IsDatabase(v.Container)) : Choose(victims);
        await victim.Machine.Engine.RunDockerAsync(ct, "kill", victim.Container.Id);
    }

    private async Task KillWorkerAsync(CancellationToken ct)
    {
        var machine = ChooseVictim();
        if (Cluster.Workers.SingleOrDefault(w => w.Machine == machine) is not { } worker)
        {
            await Cluster.Server.KillAsync(ct);
            await Cluster.Server.StartAgainAsync(ct);
            return;
        }

        await worker.KillAsync(ct);
        await WaitUntilMissedAsync(machine, ct);
        worker.StartAgain();
    }

    private async Task KillEngineAsync(CancellationToken ct)
    {
        var machine = ChooseVictim();
        await machine.KillEngineAsync(ct);
        await WaitForStateAsync(machine, state => state == NodeState.EngineDown, ct);
        await machine.BootEngineAsync(ct);
    }

    private async Task CutOffNodeAsync(CancellationToken ct)
    {
        var other = Choose(Cluster.Workers).Machine;
        var machine = ChooseVictim() is var victim && victim != Cluster.ServerMachine ? victim : other;
        await machine.CutAsync(ct);
        await WaitUntilMissedAsync(machine, ct);
        await machine.HealAsync(ct);
    }

    // A restore drill leaves an older copy on another node. The crash after it must not move the database to that copy.
    private async Task RestoreElsewhereAsync(CancellationToken ct)
    {
        var (home, other) = (shop.DatabaseMachine, ChooseOtherThanDatabase());
        var backup = Path.Combine(shop.Folder, "backup.tar");
        await shop.RunAsync(ct, "volume", "backup", ShopCluster.Volume, backup, "--pause");
        await shop.RunAsync(ct, "volume", "restore", ShopCluster.Volume, backup, "--node", other.Name, "-y");
        File.Delete(backup);
        await shop.WaitUntilServingAsync(ct);

        await home.Engine.RunDockerAsync(ct, "kill", home.Engine.Running().Single(ShopCluster.IsDatabase).Id);
        await shop.WaitUntilServingAsync(ct);

        Assert.Equal(home.Name, shop.DatabaseMachine.Name);
        if (random.Next(2) == 0)
            await shop.RunAsync(ct, "volume", "rm", ShopCluster.Volume, "--node", other.Name, "-y");
    }

    private async Task MoveAsync(CancellationToken ct)
    {
        var target = ChooseOtherThanDatabase();
        await WaitUntilNodesTakeTasksAsync(ct);
        await shop.RunAsync(ct, "volume", "move", ShopCluster.Volume, "--to", target.Name);
        await shop.WaitUntilServingAsync(ct);
        Assert.Equal(target.Name, shop.DatabaseMachine.Name);
    }

    private async Task DrainAsync(CancellationToken ct)
    {
        var machine = ChooseVictim();
        await WaitUntilNodesTakeTasksAsync(ct);
        await shop.RunAsync(ct, "node", "drain", machine.Name, "--move-volumes");
        await shop.WaitUntilServingAsync(ct);
        Assert.NotEqual(machine.Name, shop.DatabaseMachine.Name);
        await shop.RunAsync(ct, "node", "uncordon", machine.Name);
    }

    private async Task ReleaseAsync(CancellationToken ct)
    {
        await WaitUntilNodesTakeTasksAsync(ct);
        (await shop.DeployAsync($"{++_version}", ct)).ExpectSuccess();
        await AssertVersionAsync($"{_version}", ct);
    }

    private async Task FailReleaseAsync(CancellationToken ct)
    {
        var before = await GetVersionAsync("app", ct);
        await WaitUntilNodesTakeTasksAsync(ct);
        (await shop.DeployAsync(Choose(["broken", "unmigratable"]), ct)).Expect(ExitCode.DeploymentFailed);
        await AssertVersionAsync(before, ct);
    }

    private async Task RollBackAsync(CancellationToken ct)
    {
        var before = await GetVersionAsync("app", ct);
        await ReleaseAsync(ct);
        await shop.RunAsync(ct, "stack", "rollback", ShopCluster.Stack);
        await AssertVersionAsync(before, ct);
    }

    private async Task AssertVersionAsync(string expected, CancellationToken ct)
    {
        await shop.WaitUntilServingAsync(ct);
        Assert.Equal((expected, expected), (await GetVersionAsync("app", ct), await GetVersionAsync("worker", ct)));
    }

    private async Task<string> GetVersionAsync(string service, CancellationToken ct) =>
        (await shop.RunAsync(ct, "exec", $"{ShopCluster.Stack}_{service}", "printenv", "VERSION")).Trim();

    // Chooses at random whether to wait long enough for the machine's tasks to be replaced.
    private Task WaitUntilMissedAsync(LabMachine machine, CancellationToken ct)
    {
        var isLong = random.Next(2) == 0;
        return WaitForStateAsync(machine, state => isLong ? state == NodeState.Down : state != NodeState.Ready, ct);
    }

    private Task WaitForStateAsync(LabMachine machine, Predicate<NodeState> isReached, CancellationToken ct) =>
        shop.WaitAsync(
            async token => await Cluster.GetNodesAsync(token) is { } nodes && isReached(nodes[machine.Name]),
            () => $"the manager has noticed what happened to {machine.Name}",
            ct
        );

    private Task WaitUntilNodesTakeTasksAsync(CancellationToken ct) =>
        shop.WaitAsync(
            async token => (await Cluster.Server.Api.GetNodesAsync(token)).Items.All(n => n.Problem is null),
            () => "all nodes take tasks",
            ct
        );

    // The database's machine in two of three cases.
    private LabMachine ChooseVictim() => random.Next(2) == 0 ? shop.DatabaseMachine : Choose(Cluster.Lab.Machines);

    private LabMachine ChooseOtherThanDatabase() => Choose([.. Cluster.Lab.Machines.Except([shop.DatabaseMachine])]);

    private T Choose<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}

internal enum ShopStep
{
    KillContainer,
    KillWorker,
    KillEngine,
    CutOffNode,
    RestoreElsewhere,
    Move,
    Drain,
    Release,
    FailRelease,
    RollBack,
}
