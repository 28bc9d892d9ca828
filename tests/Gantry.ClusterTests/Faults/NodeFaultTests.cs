using Gantry.ClusterTests.Hosts;
using Gantry.ClusterTests.Testing;
using Gantry.Model.Nodes;

namespace Gantry.ClusterTests.Faults;

/// <summary>Tests a cluster under machine and engine failures.</summary>
[MostlyWaits]
[Trait(Area.Name, Area.Managers)]
public sealed class NodeFaultTests(FaultCluster cluster) : IClassFixture<FaultCluster>
{
    [Fact]
    public Task A_machine_that_loses_its_power_is_replaced_and_comes_back_empty() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakAsync(containersDie: true, () => run.Machine.PowerOffAsync(ct), ct);
                await run.WaitUntilReplacedAsync(ct);
                await FaultRun.PassAsync(run.Between(0, 3), ct);

                await run.Machine.PowerOnAsync(ct);
                run.Victim.StartAgain();
                await run.SettleAsync(ct);
            }
        );

    [Fact]
    public Task An_engine_that_dies_with_all_its_containers_is_replaced() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakAsync(containersDie: true, () => run.Machine.KillEngineAsync(ct), ct);
                await run.WaitUntilReplacedAsync(ct);
                await FaultRun.PassAsync(run.Between(0, 3), ct);

                await run.Machine.BootEngineAsync(ct);
                await run.SettleAsync(ct);
            }
        );

    // The containers keep serving. In one run the engine returns before they are replaced; in the others they run
    // twice.
    [Fact]
    public Task An_engine_that_hangs_is_noticed_and_gives_up_what_was_replaced_when_it_is_back() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakAsync(containersDie: false, FreezeAsync, ct);
                await run.WaitForNodeAsync(
                    state => state != NodeState.Ready,
                    $"the hung engine of {run.Machine.Name} is noticed",
                    ct
                );
                if (run.Seed == 1)
                    await FaultRun.PassAsync(run.Between(0, 5), ct);
                else
                    await run.WaitUntilReplacedAsync(ct);

                run.Machine.Engine.Thaw();
                await run.WaitForNodeAsync(
                    state => state == NodeState.Ready,
                    $"the engine of {run.Machine.Name} is back",
                    ct
                );
                await run.SettleAsync(ct);

                Task FreezeAsync()
                {
                    run.Machine.Engine.Freeze();
                    return Task.CompletedTask;
                }
            },
            atLeast: 2
        );
}
