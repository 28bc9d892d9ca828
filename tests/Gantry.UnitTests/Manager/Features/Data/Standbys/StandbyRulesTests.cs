using Gantry.Manager.Features.Data.Standbys;

namespace Gantry.UnitTests.Manager.Features.Data.Standbys;

public sealed class StandbyRulesTests
{
    [Theory]
    [InlineData("", true)]
    [InlineData("no home", false)]
    [InlineData("home is new", false)]
    [InlineData("home is suspected", false)]
    [InlineData("home is down", false)]
    [InlineData("data is missing", false)]
    [InlineData("moving", false)]
    [InlineData("restoring", false)]
    [InlineData("failing over", false)]
    public async Task A_copy_is_changed_only_while_the_home_has_the_data(string facts, bool mayChange)
    {
        var given = await StandbyCase.CreateAsync($"synced, {facts}");

        Assert.Equal(mayChange, StandbyRules.CanSync(given.State, given.Volume));
        Assert.Equal(mayChange, StandbyRules.IsObsolete(given.State, given.Volume, given.GetId("old")));
    }

    [Theory]
    [InlineData("synced", "spare", false)]
    [InlineData("synced", "old", true)]
    [InlineData("", "old", false)]
    [InlineData("syncing", "old", false)]
    [InlineData("sync failed", "old", false)]
    [InlineData("synced, no recorded copy", "old", false)]
    [InlineData("synced, two homes", "old", false)]
    [InlineData("", "home", true)]
    [InlineData("no policy", "spare", true)]
    [InlineData("no service", "spare", false)]
    public async Task A_copy_is_removed_only_if_it_is_replaced_or_not_wanted(
        string facts,
        string holder,
        bool isObsolete
    )
    {
        var given = await StandbyCase.CreateAsync(facts);

        Assert.Equal(isObsolete, StandbyRules.IsObsolete(given.State, given.Volume, given.GetId(holder)));
    }
}
