using Gantry.ClusterTests.Hosts;
using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Faults;

/// <summary>Tests a cluster under network and power failures.</summary>
[MostlyWaits]
[Trait(Area.Name, Area.Network)]
public sealed class CableFaultTests(FaultCluster cluster) : IClassFixture<FaultCluster>
{
    [Fact]
    public Task A_machine_without_its_cable_is_replaced_and_gives_up_what_it_has_twice() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakAsync(containersDie: false, () => run.Machine.CutAsync(ct), ct);
                await run.WaitUntilReplacedAsync(ct);
                await FaultRun.PassAsync(run.Between(0, 6), ct);

                await run.Machine.HealAsync(ct);
                await run.SettleAsync(ct);
            }
        );

    [Fact]
    public Task A_machine_that_only_the_server_does_not_hear_is_replaced_too() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakAsync(
                    containersDie: false,
                    () => Lab.DropAsync(run.Cluster.ServerMachine, run.Machine, ct),
                    ct
                );
                await run.WaitUntilReplacedAsync(ct);
                await FaultRun.PassAsync(run.Between(0, 6), ct);

                await Lab.UndropAsync(run.Cluster.ServerMachine, run.Machine, ct);
                await run.SettleAsync(ct);
            }
        );

    [Fact]
    public Task A_cable_that_comes_and_goes_does_not_have_the_work_moved_again_and_again() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakAsync(containersDie: false, () => Task.CompletedTask, ct);
                for (var time = 0; time < 4; time++)
                {
                    await run.Machine.CutAsync(ct);
                    await FaultRun.PassAsync(run.Between(2, 9), ct);
                    await run.Machine.HealAsync(ct);
                    await FaultRun.PassAsync(run.Between(2, 5), ct);
                }

                await run.SettleAsync(ct);

                // The limit applies to a period of less than a minute.
                await run.AssertNewRunsOfASlotAsync(atMost: 2, ct);
            }
        );

    // The test does not control how long the reboot takes, so time is measured from the start of the worker.
    [Fact]
    public Task A_machine_that_is_rebooted_at_once_has_its_work_again_or_others_have() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakAsync(containersDie: true, () => run.Machine.PowerOffAsync(ct), ct);
                await run.Machine.PowerOnAsync(ct);
                run.Victim.StartAgain();
                await run.SettleAsync(ct);
            }
        );
}
