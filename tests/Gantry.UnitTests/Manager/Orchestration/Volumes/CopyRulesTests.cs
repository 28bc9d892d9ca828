using Gantry.Manager.Orchestration.Volumes;
using Gantry.Model.Settings;
using Gantry.UnitTests.Manager.State;

namespace Gantry.UnitTests.Manager.Orchestration.Volumes;

public sealed class CopyRulesTests
{
    [Theory]
    [InlineData(true, "remote", true)]
    [InlineData(true, "one confirmed 1", false)]
    [InlineData(false, "remote", false)]
    public void A_copy_of_a_cluster_does_not_restore_into_network_storage(bool isCopy, string volume, bool isRefused)
    {
        var sample = new SampleState();
        sample.AddVolume(volume);
        sample.Put(
            sample.State.Settings with
            {
                Copy = isCopy ? new ClusterCopy(default, S3: null, IsPaused: true) : null,
            }
        );

        Assert.Equal(isRefused, CopyRules.FindRestoreProblem(sample.State, SampleState.VolumeName) is not null);
    }
}
