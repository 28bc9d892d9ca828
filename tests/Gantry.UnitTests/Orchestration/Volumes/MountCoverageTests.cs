using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Volumes;

/// <summary>Tests which data a deploy names as left out of the backups.</summary>
public sealed class MountCoverageTests
{
    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("'/srv:/d'", "", false, "")]
    [InlineData("'/srv:/d'", "", true, "/srv")]
    [InlineData("'/srv:/d', 'a:/a'", "standby: {interval: 1m}", false, "/srv")]
    [InlineData("'/srv:/d', 'a:/a'", "backup: {schedule: 'off'}", true, "")]
    [InlineData("'a:/a', 'b:/b'", "backup: {}", false, "")]
    [InlineData("'a:/a', 'b:/b'", "backup: {volumes: [a]}", false, "shop_b")]
    [InlineData("'a:/a', 'b:/b'", "backup: {volumes: [a]}", true, "")]
    [InlineData("'a:/a:ro', 'b:/b'", "backup: {volumes: [a]}", false, "shop_b")]
    [InlineData("'a:/a'", "backup: {dump: cat}", false, "")]
    public void A_service_that_seems_protected_is_told_what_is_left_out(
        string mounts,
        string keys,
        bool hasDefault,
        string named
    )
    {
        _sample.Put(_sample.State.GetBackupSettings() with { VolumeSchedule = hasDefault ? "@daily" : null });

        var warnings = MountCoverage.FindWarnings(_sample.State, Declare(mounts, keys)).ToList();

        Assert.Equal(named.Length > 0 ? 1 : 0, warnings.Count);
        Assert.All(warnings, warning => Assert.Contains(named, warning, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("'a:/a'", "pause: false", true)]
    [InlineData("'a:/a:ro'", "pause: false", false)]
    [InlineData("'a:/a:ro'", "", true)]
    public void A_backup_without_a_pause_counts_only_if_it_is_the_writers(string mounts, string keys, bool isScheduled)
    {
        var spec = Declare(mounts, $"backup: {{{keys}}}").Services[0];

        var scheduled = MountCoverage.GetScheduled([MountCoverage.ToService(_sample.State, "shop", spec)]);

        Assert.Equal(isScheduled, scheduled.Contains("shop_a"));
    }

    [Theory]
    [InlineData(false, null, true)]
    [InlineData(true, null, false)]
    [InlineData(false, "web", false)]
    public void Host_folders_are_listed_only_for_the_services_that_stay(bool isRemoved, string? oneOffOf, bool isListed)
    {
        var spec = Declare("'/srv:/d'", "").Services[0];
        _sample.Put(_sample.EnsureService("db") with { FileSpec = spec, IsRemoved = isRemoved, OneOffOf = oneOffOf });

        Assert.Equal(isListed, MountCoverage.ListHostFolders(_sample.State).Any());
    }

    private StackSpec Declare(string mounts, string keys) =>
        _sample.Declare(
            $"services: {{db: {{image: db, volumes: [{mounts}], x-gantry: {{{keys}}}}}}}\nvolumes: {{a: , b: }}"
        );
}
