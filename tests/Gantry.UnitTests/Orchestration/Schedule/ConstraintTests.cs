using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Schedule.Filters;

namespace Gantry.UnitTests.Orchestration.Schedule;

public sealed class ConstraintTests
{
    [Theory]
    [InlineData("node.labels.zone==eu")]
    [InlineData("node.labels.zone == EU")]
    [InlineData("  node.labels.zone != us  ")]
    [InlineData("node.labels.absent != us")]
    [InlineData("node.hostname == Front-1")]
    [InlineData("node.name == front-1")]
    [InlineData("node.role == worker")]
    [InlineData("node.role != manager")]
    [InlineData("node.platform.os == linux")]
    [InlineData("node.platform.arch == x86_64")]
    [InlineData("node.platform.arch == amd64")]
    [InlineData("engine.labels.operatingsystem==ubuntu 22.04")]
    [InlineData("node.ip == 10.0.0.1")]
    [InlineData("node.ip == 10.0.0.0/8")]
    [InlineData("node.ip != 192.168.0.0/16")]
    [InlineData("node.labels.com.example/tier == gold")]
    public void Swarm_constraint_syntax_is_supported(string text) => Assert.True(Met(text), text);

    [Theory]
    [InlineData("node.labels.zone == us")]
    [InlineData("node.labels.zone != eu")]
    [InlineData("node.labels.absent == eu")]
    [InlineData("node.role == manager")]
    [InlineData("node.platform.arch == arm64")]
    [InlineData("node.ip == 192.168.0.0/16")]
    public void Constraints_that_Swarm_refuses_are_refused(string text) => Assert.False(Met(text), text);

    [Theory]
    [InlineData("node.name =~ ^front-[0-9]+$", true)]
    [InlineData("node.name =~ ^back", false)]
    [InlineData("node.labels.absent =~ .*", false)]
    [InlineData("node.labels.zone in (us, eu)", true)]
    [InlineData("node.labels.zone in(us)", false)]
    [InlineData("node.labels.absent in (us)", false)]
    [InlineData("node.labels.zone notin (us, ap)", true)]
    [InlineData("node.labels.zone notin(us, EU)", false)]
    [InlineData("node.labels.absent notin (us)", true)]
    [InlineData("node.labels.zone exists", true)]
    [InlineData("node.labels.empty exists", true)]
    [InlineData("node.labels.absent exists", false)]
    [InlineData("node.labels.kernel >= 5.10", true)]
    [InlineData("node.labels.kernel > 5.9", true)]
    [InlineData("node.labels.kernel < v5.10.1", true)]
    [InlineData("node.labels.kernel <= 5.10.0", true)]
    [InlineData("node.labels.kernel < 5.10", false)]
    [InlineData("node.labels.kernel > 5.10-rc1", true)]
    [InlineData("node.labels.zone > 1", false)]
    [InlineData("node.labels.absent < 1", false)]
    [InlineData("node.labels.absent >= 1", false)]
    public void Operators_beyond_Swarm(string text, bool met) => Assert.Equal(met, Met(text));

    [Theory]
    [InlineData("", "must start with a node property, for example 'node.labels.zone == eu'.")]
    [InlineData("== eu", "must start with a node property, for example 'node.labels.zone == eu'.")]
    [InlineData(
        "node.labels.zone",
        "an operator is missing after 'node.labels.zone'. Use ==, !=, =~, <, <=, >, >=, in (a, b), notin (a, b) or exists."
    )]
    [InlineData(
        "node.labels.zone is eu",
        "'is' is not an operator. Use ==, !=, =~, <, <=, >, >=, in (a, b), notin (a, b) or exists."
    )]
    [InlineData("node.labels.zone ==", "a value is missing after ==.")]
    [InlineData("node.labels.zone in eu", "'in' must be followed by a list in parentheses, for example 'in (eu, us)'.")]
    [InlineData("node.labels.zone in ()", "'in' must be followed by a list in parentheses, for example 'in (eu, us)'.")]
    [InlineData(
        "node.lables.zone == eu",
        "unknown node property 'node.lables.zone'. Use " + NodeProperty.KnownProperties + "."
    )]
    [InlineData(
        "node.labels. == eu",
        "unknown node property 'node.labels.'. Use " + NodeProperty.KnownProperties + "."
    )]
    [InlineData("node.labels.cores > many", "'many' is not a number or version.")]
    public void An_invalid_constraint_is_reported_with_a_fix(string text, string problem)
    {
        Assert.Null(Constraint.TryParse(text, out var reported));

        Assert.Equal($"constraint '{text}': {problem}", reported);
    }

    [Theory]
    [InlineData("node.name =~ [")]
    [InlineData("node.name =~ (?=a)")]
    public void An_invalid_pattern_is_an_error(string text)
    {
        Assert.Null(Constraint.TryParse(text, out var reported));

        Assert.StartsWith($"constraint '{text}': '", reported, StringComparison.Ordinal);
        Assert.Contains("is not a valid regular expression", reported, StringComparison.Ordinal);
    }

    [Fact]
    public void A_pattern_cannot_stall_the_scheduler()
    {
        var constraint = Constraint.TryParse("node.name =~ ^(a+)+$", out _);

        Assert.False(constraint?.IsMetBy(PlacementFixture.Node(new string('a', 5_000) + "b").Node));
    }

    [Fact]
    public void A_deploy_reports_every_placement_error() =>
        Assert.Equal(
            3,
            PlacementConstraintValidator
                .Validate(new Placement(["zone == eu", "node.role == manager"], ["zone", "node.labels.zone"], -1))
                .Count
        );

    private static bool Met(string text)
    {
        var node = PlacementFixture
            .Node("front-1", labels: ["zone=eu", "kernel=5.10", "empty=", "com.example/tier=gold"])
            .Node;
        var properties = node.Facts with
        {
            EngineLabels = new Dictionary<string, string> { ["operatingsystem"] = "ubuntu 22.04" },
        };
        var constraint = Constraint.TryParse(text, out var problem);
        Assert.True(constraint is not null, problem);
        return constraint.IsMetBy(node with { Facts = properties });
    }
}
