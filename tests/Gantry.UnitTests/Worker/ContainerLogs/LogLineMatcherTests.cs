using Gantry.Model.Api;
using Gantry.Model.Tasks;

namespace Gantry.UnitTests.Worker.ContainerLogs;

public sealed class LogLineMatcherTests
{
    [Fact]
    public void A_pattern_matches_the_text_without_its_colours()
    {
        var matcher = new LogLineMatcher(new LogSearch("^ERROR order 4711$", 0, 30).CreateRegex(), context: 0);
        var line = new LogLine("web", "stdout", DateTimeOffset.UnixEpoch, "\e[31mERROR\e[0m order 4711\r");

        Assert.Equal([line with { Kind = LogLine.Match }], matcher.Add(line));
    }
}
