using System.Globalization;
using System.Security.Cryptography;
using Gantry.SystemTests.Labs;
using Gantry.Testing;

namespace Gantry.SystemTests.Data;

/// <summary>
/// <c>samples/shop</c> on three hosts. <c>./dev test-long</c> takes 100 random steps: <c>GANTRY_SEED</c> repeats those
/// of an earlier run, and <c>GANTRY_STEPS</c> is another number of steps or a list of their names, separated by commas.
/// </summary>
public sealed class ShopTests(ITestOutputHelper output)
{
    private static readonly ShopStep[] ShortRun =
    [
        ShopStep.KillWorker,
        ShopStep.RestoreElsewhere,
        ShopStep.Move,
        ShopStep.Release,
        ShopStep.FailRelease,
    ];

    [Fact]
    public async Task Orders_succeed_after_every_step_none_is_lost_and_two_databases_never_share_a_folder()
    {
        var ct = TestContext.Current.CancellationToken;
        var seed = ChooseSeed();
        var plan = ChooseSteps(new Random(seed));
        Report($"GANTRY_SEED={seed}, {plan.Length} steps");
        await using var cluster = await LabCluster.StartAsync(workers: 2, ct);
        await using var sampler = new DatabaseOverlapSampler(cluster.Lab.Machines);
        await using var shop = new ShopCluster(cluster);
        await shop.OpenAsync(ct);

        var steps = new ShopSteps(shop, new Random(seed));
        foreach (var (index, step) in plan.Index())
        {
            await steps.RunAsync(step, ct);
            await shop.WaitUntilServingAsync(ct);

            var orders = await shop.AssertOrdersKeptAsync(ct);
            Assert.Null(sampler.Overlap);
            Report($"step {index + 1}, {step}: {orders} orders, database on {shop.DatabaseMachine.Name}");
        }
    }

    internal static int ChooseSeed() =>
        Environment.GetEnvironmentVariable("GANTRY_SEED") is { Length: > 0 } specified
            ? int.Parse(specified, CultureInfo.InvariantCulture)
        : LongRun.IsEnabled ? RandomNumberGenerator.GetInt32(1_000_000)
        : 1;

    private static ShopStep[] ChooseSteps(Random random) =>
        Environment.GetEnvironmentVariable("GANTRY_STEPS") switch
        {
            null or "" => LongRun.IsEnabled ? random.GetItems(Enum.GetValues<ShopStep>(), 100) : ShortRun,
            var text when int.TryParse(text, CultureInfo.InvariantCulture, out var count) => random.GetItems(
                Enum.GetValues<ShopStep>(),
                count
            ),
            var names => [.. names.Split(',').Select(Enum.Parse<ShopStep>)],
        };

    private void Report(string line)
    {
        output.WriteLine(line);
        if (LongRun.IsEnabled)
            LongRun.Report($"shop: {line}");
    }
}
