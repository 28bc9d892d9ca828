using Gantry.Orchestration.Usage;

namespace Gantry.UnitTests.Store;

public sealed class ResourceUsageSeriesTests
{
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly ResourceUsageSeries _series = new();

    [Fact]
    public void The_last_hour_has_every_sample_at_the_beginning_of_its_step()
    {
        for (var i = 0; i < 1000; i++)
            _series.Add(Start + TimeSpan.FromSeconds((10 * i) + 3), Cores(i));

        var hour = _series.Read(Start + TimeSpan.FromSeconds(9_995), TimeSpan.FromHours(1));

        Assert.Equal((10, 360), (hour.StepSeconds, hour.Points.Count));
        Assert.Equal(Start + TimeSpan.FromSeconds(9_990), hour.Points[^1].At);
        Assert.Equal(999, hour.Points[^1].CpuCores, tolerance: 0.5);
        Assert.Equal(Start + TimeSpan.FromSeconds(6_400), hour.Points[0].At);
        Assert.Equal(640, hour.Points[0].CpuCores, tolerance: 0.3);
        Assert.Equal(6, _series.Read(Start + TimeSpan.FromSeconds(9_995), TimeSpan.FromMinutes(1)).Points.Count);
    }

    [Theory]
    [InlineData(2, 60, 120)]
    [InlineData(24, 300, 288)]
    public void Longer_steps_have_the_mean_of_their_samples(int hours, int step, int points)
    {
        // A peak of one sample in each minute: one of six has 6 cores.
        for (var i = 0; i < 24 * 360; i++)
            _series.Add(
                Start + TimeSpan.FromSeconds(10 * i),
                new ResourceUsageSample(i % 6 == 2 ? 6 : 0, 1 << 30, i % 6 == 2 ? 600 : 0, 2e9, 3, 0)
            );

        var history = _series.Read(Start + TimeSpan.FromHours(24) - TimeSpan.FromSeconds(1), TimeSpan.FromHours(hours));

        Assert.Equal((step, points), (history.StepSeconds, history.Points.Count));
        Assert.All(history.Points, point =>
        {
            Assert.Equal(1, point.CpuCores, tolerance: 0.001);
            Assert.Equal(1 << 30, point.MemoryBytes, tolerance: 1 << 20);
            Assert.Equal(
                (100, 3, 0),
                (point.ReceivedBytesPerSecond, point.ReadBytesPerSecond, point.WrittenBytesPerSecond)
            );
            Assert.Equal(2e9, point.SentBytesPerSecond, tolerance: 1e6);
        });
    }

    [Fact]
    public void A_step_that_is_still_running_has_the_mean_so_far()
    {
        _series.Add(Start, Cores(1));
        _series.Add(Start + TimeSpan.FromSeconds(10), Cores(3));

        Assert.Equal(
            2,
            Assert.Single(_series.Read(Start + TimeSpan.FromSeconds(15), TimeSpan.FromHours(24)).Points).CpuCores,
            tolerance: 0.002
        );
    }

    [Fact]
    public void Steps_without_samples_are_left_out_and_old_ones_do_not_return()
    {
        _series.Add(Start, Cores(1));
        _series.Add(Start + TimeSpan.FromSeconds(10), Cores(2));
        _series.Add(Start + TimeSpan.FromSeconds(50), Cores(0));
        var now = Start + TimeSpan.FromSeconds(55);

        Assert.Equal(
            [0, 10, 50],
            _series.Read(now, TimeSpan.FromHours(1)).Points.Select(p => (p.At - Start).TotalSeconds)
        );
        Assert.Equal(
            [0, 10, 50],
            _series
                .Read(now + TimeSpan.FromMinutes(59), TimeSpan.FromHours(1))
                .Points.Select(p => (p.At - Start).TotalSeconds)
        );
        Assert.Empty(_series.Read(now + TimeSpan.FromHours(2), TimeSpan.FromHours(1)).Points);

        _series.Add(now + TimeSpan.FromHours(25), Cores(7));
        Assert.Equal(
            7,
            Assert.Single(_series.Read(now + TimeSpan.FromHours(25), TimeSpan.FromHours(24)).Points).CpuCores,
            tolerance: 0.005
        );
    }

    [Fact]
    public void Future_samples_are_dropped_after_the_clock_is_set_back()
    {
        _series.Add(Start + TimeSpan.FromHours(20), Cores(1));
        _series.Add(Start, Cores(2));

        Assert.Equal(2, Assert.Single(_series.Read(Start, TimeSpan.FromHours(24)).Points).CpuCores, tolerance: 0.002);
    }

    private static ResourceUsageSample Cores(double cores) => new(cores, 0, 0, 0, 0, 0);
}
