using Gantry.Model.Volumes;
using Gantry.Worker.Volumes;

namespace Gantry.UnitTests.Worker.Volumes;

/// <summary>An assignment is <c>none</c>, <c>stale GENERATION</c>, or a home. Homes and markers are <c>STATE GENERATION</c>.</summary>
public sealed class VolumeCopyRulesTests
{
    [Theory]
    [InlineData("new 2", null, "current 2")]
    [InlineData("new 2", "current 1", "current 2")]
    [InlineData("new 2", "current 3", "current 3")]
    [InlineData("new 2", "stale 1", "stale 1")]
    [InlineData("chosen 2", "stale 1", "current 2")]
    [InlineData("chosen 2", "incomplete 1", "incomplete 1")]
    [InlineData("confirmed 2", "current 2", "current 2")]
    [InlineData("confirmed 2", "current 1", "current 1")]
    [InlineData("confirmed 2", "stale 2", "stale 2")]
    [InlineData("stale 2", "current 2", "stale 2")]
    [InlineData("stale 2", "current 3", "current 3")]
    [InlineData("stale 2", "incomplete 1", "incomplete 1")]
    [InlineData("none", "current 1", "current 1")]
    [InlineData("none", "stale 1", "stale 1")]
    public void A_copy_becomes_current_only_as_assigned(string assigned, string? marker, string next) =>
        Assert.Equal(next, Format(VolumeCopyRules.GetNextMarker(ParseSpec(assigned), ParseMarker(marker))));

    [Theory]
    [InlineData("confirmed 2", "current 2")]
    [InlineData("stale 2", "stale 0")]
    [InlineData("none", "current 1")]
    public void Restored_data_is_stale_if_the_home_is_on_another_node(string assigned, string expected) =>
        Assert.Equal(expected, Format(VolumeCopyRules.GetRestoredMarker(ParseSpec(assigned), ParseMarker("stale 1"))));

    [Theory]
    [InlineData("current 2", "current 2")]
    [InlineData("current 1", "replaced 2")]
    [InlineData("incomplete 2", "incomplete 2")]
    public void A_home_with_other_data_is_not_reported_as_current(string marker, string expected) =>
        Assert.Equal(expected, Format(VolumeCopyRules.Describe(ParseSpec("confirmed 2"), ParseMarker(marker))));

    [Theory]
    [InlineData("new 2", null)]
    [InlineData("confirmed 2", "missing 2")]
    public void Only_a_home_that_had_data_can_be_missing(string assigned, string? expected) =>
        Assert.Equal(expected, Format(VolumeCopyRules.DescribeMissing(ParseSpec(assigned))));

    [Fact]
    public void A_current_copy_keeps_its_lineage()
    {
        var marker = ParseMarker("current 2")! with { Lineage = "a" };

        Assert.Equal("a", VolumeCopyRules.GetNextMarker(ParseSpec("confirmed 2"), marker)?.Lineage);
    }

    private static VolumeSpec ParseSpec(string text) =>
        text.Split(' ') switch
        {
            ["stale", var generation] => new("data") { StaleUpTo = Convert.ToInt64(generation, 10) },
            [var state, var generation] => new("data")
            {
                Home = new(
                    default,
                    Convert.ToInt64(generation, 10),
                    Enum.Parse<VolumeHomeState>(state, ignoreCase: true)
                ),
            },
            _ => new("data"),
        };

    private static VolumeCopy? ParseMarker(string? text) =>
        text?.Split(' ') is [var state, var generation]
            ? new("data", Convert.ToInt64(generation, 10), Enum.Parse<VolumeCopyState>(state, ignoreCase: true))
            : null;

    private static string? Format(VolumeCopy? marker) =>
        marker is null ? null : $"{marker.State} {marker.Generation}".ToLowerInvariant();
}
