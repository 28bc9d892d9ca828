using Gantry.Web.Parts;

namespace Gantry.UnitTests.Web;

public sealed class ChartScaleTests
{
    [Theory]
    [InlineData(0.1, false, 0.1)]
    [InlineData(0.37, false, 0.4)]
    [InlineData(0.6, false, 0.6)]
    [InlineData(83, false, 100)]
    [InlineData(1001, false, 2000)]
    [InlineData(2048, true, 2048)]
    [InlineData(3_000_000, true, 4 << 20)]
    public void The_top_of_a_chart_is_the_next_round_value(double highest, bool isBytes, double top) =>
        Assert.Equal(top, ChartScale.RoundUp(highest, isBytes), precision: 9);
}
