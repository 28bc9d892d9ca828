using System.Globalization;
using Gantry.SystemTests.Data;
using Gantry.SystemTests.Labs;
using Gantry.Testing;

namespace Gantry.SystemTests.LongRuns;

/// <summary>
/// <c>samples/shop</c> on three managers with etcd, for two hours or <c>GANTRY_MINUTES</c>. The use of memory,
/// descriptors and disk is plotted in <c>artifacts/soak.md</c>.
/// </summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class ShopSoakTests
{
    // The runner changes to the folder of the assembly.
    private static string ReportPath => Path.GetFullPath("../../../artifacts/soak.md", ShopCluster.ComposePath);

    [Fact]
    public async Task Hours_of_releases_and_faults_lose_no_order()
    {
        var (ct, time) = (TestContext.Current.CancellationToken, TimeProvider.System);
        var minutes = int.Parse(
            Environment.GetEnvironmentVariable("GANTRY_MINUTES") ?? "120",
            CultureInfo.InvariantCulture
        );
        var seed = ShopTests.ChooseSeed();
        await using var cluster = await LabCluster.StartAsync(workers: 2, ct);
        await using var sampler = new DatabaseOverlapSampler(cluster.Lab.Machines);
        await using var shop = new ShopCluster(cluster);
        await shop.RunAsync(ct, ["node", "promote", .. cluster.Workers.Select(worker => worker.Machine.Name)]);
        await shop.OpenAsync(ct);

        var random = new Random(seed);
        var (steps, charts, start) = (new ShopSteps(shop, random), new ResourceCharts(cluster), time.GetTimestamp());
        for (var count = 1; time.GetElapsedTime(start).TotalMinutes < minutes; count++)
        {
            var step = random.GetItems(Enum.GetValues<ShopStep>(), 1)[0];
            LongRun.Report($"soak: GANTRY_SEED={seed}, step {count}, {step}");
            await steps.RunAsync(step, ct);
            await shop.WaitUntilServingAsync(ct);

            var orders = await shop.AssertOrdersKeptAsync(ct);
            Assert.Null(sampler.Overlap);
            await charts.SampleAsync(ct);
            await File.WriteAllTextAsync(
                ReportPath,
                $"""
                # Soak

                `./dev test-long soak` took {count} steps in {time.GetElapsedTime(
                    start
                ).TotalMinutes:0} minutes, and kept all {orders} acknowledged orders.
                The charts add up Gantry and etcd on all three managers.

                {charts.Format()}
                """,
                ct
            );
        }
    }
}
