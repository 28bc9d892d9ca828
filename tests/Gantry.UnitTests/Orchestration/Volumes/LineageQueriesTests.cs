using Gantry.Model.Backups;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Volumes;

public sealed class LineageQueriesTests
{
    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("a", new[] { "b" }, true)]
    [InlineData("a", new[] { "b", "a" }, false)]
    [InlineData(null, new[] { "b" }, false)]
    [InlineData("a", new[] { "unknown" }, false)]
    [InlineData("a", new string[0], false)]
    public void A_copy_is_of_other_data_only_if_that_is_known(string? copy, string[] homes, bool isOther)
    {
        var volume = SampleObjects.Volume(SampleState.VolumeName);
        foreach (var (node, lineage) in ((string[])["one", "two"]).Zip(homes))
            volume = volume.AddHome(
                _sample[node],
                VolumeHomeState.Confirmed,
                [],
                lineage == "unknown" ? null : lineage
            );

        Assert.Equal(isOther, volume.HasOtherLineage(copy));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_dump_stands_for_the_other_volumes_of_its_backup(bool isDump)
    {
        _sample.Put(
            SampleObjects.Volume(SampleState.VolumeName).AddHome(_sample["one"], VolumeHomeState.Confirmed, [], "b")
        );
        var snapshot = new BackupSnapshot("other", "s", 1, 1, 1) { IsDump = isDump };

        Assert.Equal(isDump, _sample.State.IsOtherLineage(SampleState.CreateBackup(), snapshot));
    }

    [Fact]
    public void A_volume_without_a_lineage_gives_its_backup_none()
    {
        _sample.AddVolume("one confirmed 1");

        Assert.Empty(_sample.State.GetLineages([SampleState.VolumeName], _sample["one"]));
    }
}
