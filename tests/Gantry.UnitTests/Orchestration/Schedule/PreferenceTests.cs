using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>Tests weighted placement preferences.</summary>
public sealed class PreferenceTests
{
    private static readonly SchedulerNode Fast = PlacementFixture.Node(
        "fast",
        4,
        8 * PlacementFixture.GiB,
        "disk=ssd",
        "zone=eu"
    );
    private static readonly SchedulerNode Slow = PlacementFixture.Node(
        "slow",
        4,
        8 * PlacementFixture.GiB,
        "disk=hdd",
        "zone=eu"
    );
    private static readonly SchedulerNode Far = PlacementFixture.Node(
        "far",
        4,
        8 * PlacementFixture.GiB,
        "disk=ssd",
        "zone=us"
    );

    [Theory]
    [InlineData(SchedulingStrategy.Spread)]
    [InlineData(SchedulingStrategy.Binpack)]
    [InlineData(SchedulingStrategy.RoundRobin)]
    [InlineData(SchedulingStrategy.Epvm)]
    public void Every_strategy_takes_preferred_nodes_first_and_others_when_those_are_full(SchedulingStrategy strategy)
    {
        var request = PlacementFixture.Request(3) with
        {
            Strategy = strategy,
            Reservation = new ComputeResources(MemoryBytes: 4 * PlacementFixture.GiB),
            Placement = Prefer(("node.labels.disk == ssd", 1)),
        };

        Assert.Equal(["fast", "fast", "slow"], Places(request, Fast, Slow));
    }

    [Fact]
    public void Weights_are_summed_and_negative_weights_avoid_a_node()
    {
        var eu = ("node.labels.zone == eu", 60);

        Assert.Equal(
            ["slow"],
            Places(
                PlacementFixture.Request(1) with
                {
                    Placement = Prefer(eu, ("node.labels.disk == ssd", 50), ("node.name == fast", -90)),
                },
                Fast,
                Slow,
                Far
            )
        );
        Assert.Equal(
            ["far"],
            Places(
                PlacementFixture.Request(1) with
                {
                    Placement = Prefer(eu, ("node.labels.disk == ssd", 70), ("node.name == fast", -90)),
                },
                Fast,
                Slow,
                Far
            )
        );
    }

    [Fact]
    public void Explicit_spreading_takes_precedence_over_preferences()
    {
        var placement = Prefer(("node.labels.disk == ssd", 100)) with { SpreadOver = ["node.id"] };

        Assert.Equal(
            ["fast", "slow"],
            Places(PlacementFixture.Request(2) with { Placement = placement }, Fast, Slow).Order()
        );
    }

    [Fact]
    public void A_troubled_node_comes_after_all_others_however_much_it_is_preferred()
    {
        var request = (
            PlacementFixture.Request(1) with
            {
                Placement = Prefer(("node.labels.disk == ssd", 100)),
            }
        ).Having((Fast, 0, 5));

        Assert.Equal(["slow"], Places(request, Fast, Slow));
    }

    [Fact]
    public void Among_equals_the_node_that_has_the_image_wins()
    {
        var nodes = PlacementFixture.Nodes(9);
        foreach (var home in nodes)
        {
            foreach (
                var strategy in new[] { SchedulingStrategy.Spread, SchedulingStrategy.Binpack, SchedulingStrategy.Epvm }
            )
                Assert.Equal(
                    [home.Node.Name],
                    Places(
                        PlacementFixture.Request(1) with
                        {
                            Strategy = strategy,
                            NodesWithImage = [home.Node.Id],
                        },
                        nodes
                    )
                );
        }
    }

    [Fact]
    public void Having_the_image_is_the_last_tiebreaker()
    {
        var busy = PlacementFixture.Node("busy") with { Tasks = 1 };

        Assert.Equal(
            ["idle"],
            Places(
                PlacementFixture.Request(1) with
                {
                    NodesWithImage = [busy.Node.Id],
                },
                busy,
                PlacementFixture.Node("idle")
            )
        );
    }

    private static Placement Prefer(params (string Constraint, int Weight)[] preferences) =>
        Placement.Anywhere with
        {
            Preferences = [.. preferences.Select(p => new NodePreference(p.Constraint, p.Weight))],
        };

    private static string[] Places(PlacementRequest request, params SchedulerNode[] nodes) =>
        PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes);
}
