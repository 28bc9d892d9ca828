using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>Tests a cluster in which the cable of a machine is cut.</summary>
[MostlyWaits]
public sealed class CableFaultTests(FaultCluster cluster) : IClassFixture<FaultCluster>
{
    [Fact]
    public Task A_machine_without_its_cable_is_replaced_and_gives_up_what_it_has_twice() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakAsync(() => run.Machine.CutAsync(ct), ct);
                await run.WaitUntilReplacedAsync(ct);
                await FaultRun.PassAsync(run.Between(0, 6), ct);

                await run.Machine.HealAsync(ct);
                await run.SettleAsync(ct);
            }
        );
}
