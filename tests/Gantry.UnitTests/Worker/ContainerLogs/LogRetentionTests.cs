using Gantry.Wire;
using Gantry.Worker.ContainerLogs;

namespace Gantry.UnitTests.Worker.ContainerLogs;

public sealed class LogRetentionTests
{
    [Fact]
    public void A_noisy_service_displaces_only_its_own_logs()
    {
        KeptLog[] logs =
        [
            CreateLog("quiet", 1, bytes: 10),
            CreateLog("noisy", 2, bytes: 50),
            CreateLog("noisy", 3, bytes: 50),
        ];

        Assert.Equal([logs[1]], LogRetention.Default.FindSurplus(logs, budgetBytes: 100));
        Assert.Equal([logs[1], logs[2], logs[0]], LogRetention.Default.FindSurplus(logs, budgetBytes: 0));
    }

    [Theory]
    [InlineData(10_000, 5_000)]
    [InlineData(81_000, 3_000)]
    [InlineData(85_000, 100)]
    [InlineData(96_000, 0)]
    public void Logs_give_way_as_the_disk_fills(long usedBytes, long budget) =>
        Assert.Equal(
            budget,
            (LogRetention.Default with { NodeBytes = 5_000 }).GetBudget(keptBytes: 4_000, usedBytes, diskBytes: 100_000)
        );

    private static KeptLog CreateLog(string service, int day, long bytes)
    {
        var at = DateTimeOffset.UnixEpoch.AddDays(day);
        return new(
            new LogOwner("shop", default, service, default, default, Slot: 1, Run: 0),
            "id",
            at,
            at,
            at,
            Lines: 1
        )
        {
            Bytes = bytes,
        };
    }
}
