using Gantry.Manager.Features.Data.Standbys;
using Gantry.Manager.Transport;
using Gantry.Model.Volumes;

namespace Gantry.UnitTests.Manager.Features.Data.Standbys;

/// <summary>Times are minutes.</summary>
public sealed class FailoverRulesTests
{
    [Theory]
    [InlineData("home is down", "allowed")]
    [InlineData("data is missing", "allowed")]
    [InlineData("engine is down", "allowed")]
    [InlineData("home is held back", "allowed")]
    [InlineData("", "not known to be down")]
    [InlineData("home is suspected", "not known to be down")]
    [InlineData("no home", "on one node")]
    [InlineData("home is down, two homes", "on one node")]
    [InlineData("home is down, moving", "being moved or restored")]
    [InlineData("home is down, restoring", "being moved or restored")]
    [InlineData("home is down, failing over", "being moved or restored")]
    public async Task Only_a_home_that_cannot_serve_its_data_is_replaced(string facts, string expected)
    {
        var given = await StandbyCase.CreateAsync(facts);

        Assert.Contains(
            expected,
            FailoverRules.FindRefusal(given.State, given.Volume)?.Message ?? "allowed",
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(null, "old spare")]
    [InlineData("old", "old")]
    [InlineData("home", "")]
    [InlineData("bare", "")]
    public async Task Only_other_nodes_with_a_copy_are_asked(string? requested, string expected)
    {
        var given = await StandbyCase.CreateAsync("home is down");

        var holders = FailoverRules.FindHolders(given.State, given.Volume, requested);

        Assert.Equal(expected, string.Join(' ', holders.Select(node => node.Name)));
    }

    [Theory]
    [InlineData("", new int[0], null, null, false)]
    [InlineData("", new[] { 1, 3, 2 }, null, 3, false)]
    [InlineData("", new[] { 3 }, 3, 3, false)]
    [InlineData("", new[] { 4 }, 3, 4, false)]
    [InlineData("backup at 5", new int[0], 5, 5, true)]
    [InlineData("backup at 5", new[] { 3 }, 3, 3, true)]
    [InlineData("backup at 5", new[] { 7 }, 7, 7, false)]
    [InlineData("bad backup at 5", new[] { 3 }, 3, 3, false)]
    public async Task The_newest_standby_copy_comes_before_a_backup(
        string facts,
        int[] standbys,
        int? agreed,
        int? used,
        bool namesBackup
    )
    {
        var source = await SelectAsync(facts, standbys, agreed);

        Assert.Equal((used, namesBackup), (source?.DataFrom.Minute, source?.Backup is not null));
        Assert.Equal(standbys is [] ? null : used, source?.Standby?.SyncedAt.Minute);
    }

    [Theory]
    [InlineData("", new[] { 2 }, 3)]
    [InlineData("backup at 5", new int[0], 7)]
    [InlineData("backup at 5", new[] { 3 }, 5)]
    public async Task Older_data_than_the_user_agreed_to_is_refused(string facts, int[] standbys, int agreed)
    {
        var refusal = await Assert.ThrowsAsync<ApiProblemException>(() => SelectAsync(facts, standbys, agreed));

        Assert.Contains("can no longer be used", refusal.Message, StringComparison.Ordinal);
    }

    private static async Task<FailoverSource?> SelectAsync(string facts, int[] standbys, int? agreed)
    {
        var given = await StandbyCase.CreateAsync(facts);
        return FailoverRules.SelectSource(
            given.State,
            StandbyCase.Name,
            standbys.Select(minute => new VolumeStandby(given.GetId("spare"), StandbyCase.Start.AddMinutes(minute))),
            StandbyCase.Start + agreed * TimeSpan.FromMinutes(1)
        );
    }
}
