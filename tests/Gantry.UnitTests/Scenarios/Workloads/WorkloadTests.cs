using Gantry.Testing;

namespace Gantry.UnitTests.Scenarios.Workloads;

/// <summary>Crosses generated stacks with every reason to replace a task. See <see cref="WorkloadRun"/> for the rules.</summary>
public sealed class WorkloadTests
{
    [Fact]
    public async Task Generated_workloads_serve_throughout_and_each_change_ends()
    {
        List<string> failures = [];
        foreach (var seed in Seeds.FromEnvironment("0 150"))
        {
            var random = new Random(seed);
            var workload = Workload.Generate(random);
            var trigger = Pick<Trigger>(random);
            var circumstance = Pick<Circumstance>(random);
            if (await Record.ExceptionAsync(() => WorkloadRun.RunAsync(workload, trigger, circumstance)) is { } failure)
                failures.Add($"Seed {seed} ({workload.Traits} / {trigger} / {circumstance}): {failure.Message}");
        }

        Assert.True(failures is [], string.Join('\n', failures));
    }

    /// <summary>Each of these has failed once.</summary>
    [Theory]
    // A drain waits for the port.
    [InlineData(Traits.LateListener, Trigger.Drain, Circumstance.None)]
    // A task that stops first stays while its replacement could not start.
    [InlineData(Traits.StopFirst | Traits.Dependency, Trigger.LabelChange, Circumstance.DependencyDown)]
    // A drain leaves the old version to the release, and the new task starts beside both.
    [InlineData(Traits.LateListener, Trigger.Drain, Circumstance.Deploying)]
    [InlineData(Traits.StartFirst | Traits.Dependency, Trigger.Drain, Circumstance.Deploying)]
    // Of two old versions, the one that listens stays.
    [InlineData(Traits.LateListener, Trigger.Rollback, Circumstance.Deploying)]
    // A move that finds no node does not roll the last deploy back.
    [InlineData(Traits.Volume, Trigger.LabelChange, Circumstance.JustDeployed)]
    // A group moves for the constraint of any member, but never away from a member's data.
    [InlineData(Traits.SharedTmpfs, Trigger.LabelChange, Circumstance.None)]
    [InlineData(Traits.Replicated | Traits.SidecarWithVolume, Trigger.LabelChange, Circumstance.None)]
    // A sidecar that listens starts beside the new task, or moves there if it cannot run twice.
    [InlineData(Traits.ListeningSidecar, Trigger.Deploy, Circumstance.None)]
    [InlineData(Traits.ListeningSidecar, Trigger.Drain, Circumstance.None)]
    [InlineData(Traits.ListeningSidecar | Traits.ChangingSidecar, Trigger.FailedDeploy, Circumstance.None)]
    [InlineData(Traits.ListeningSidecar | Traits.SidecarWithVolume, Trigger.Deploy, Circumstance.None)]
    // A sidecar that is updated too does not put off the rollback of its host.
    [InlineData(Traits.Volume | Traits.Sidecar | Traits.ChangingSidecar, Trigger.FailedDeploy, Circumstance.None)]
    public Task A_fixed_workload_serves_throughout_and_its_change_ends(
        Traits traits,
        Trigger trigger,
        Circumstance circumstance
    ) => WorkloadRun.RunAsync(new Workload(traits), trigger, circumstance);

    private static T Pick<T>(Random random)
        where T : struct, Enum => random.GetItems(Enum.GetValues<T>(), 1)[0];
}
