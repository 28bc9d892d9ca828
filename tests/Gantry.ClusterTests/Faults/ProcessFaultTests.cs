using Gantry.ClusterTests.Hosts;
using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Faults;

/// <summary>Tests a cluster whose workers or server crash.</summary>
[MostlyWaits]
[Trait(Area.Name, Area.Managers)]
public sealed class ProcessFaultTests(FaultCluster cluster) : IClassFixture<FaultCluster>
{
    [Fact]
    public Task A_worker_that_dies_alone_is_replaced_and_takes_over_or_stops_what_runs_when_it_is_back() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakAsync(containersDie: false, () => run.Victim.KillAsync(ct), ct);
                await run.WaitUntilReplacedAsync(ct);
                await FaultRun.PassAsync(run.Between(0, 3), ct);

                run.Victim.StartAgain();
                await run.SettleAsync(ct);
            }
        );

    [Fact]
    public Task A_worker_that_is_started_again_soon_moves_nothing() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakQuietlyAsync(() => run.Victim.KillAsync(ct), ct);
                await FaultRun.PassAsync(run.Between(0, 3), ct);

                run.Victim.StartAgain();
                await run.SettleAsync(ct);
            }
        );

    [Fact]
    public Task A_server_that_dies_stops_nothing_and_moves_nothing_when_it_is_back() =>
        cluster.RunForEachSeedAsync(
            async (run, ct) =>
            {
                await run.BreakQuietlyAsync(() => run.Cluster.Server.KillAsync(ct), ct);
                await FaultRun.PassAsync(run.Between(1, 15), ct);

                await run.Cluster.Server.StartAgainAsync(ct);
                await run.SettleAsync(ct);
            }
        );
}
