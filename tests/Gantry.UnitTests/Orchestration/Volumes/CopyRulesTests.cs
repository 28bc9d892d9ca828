using Gantry.Model.Settings;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Volumes;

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

    [Theory]
    [InlineData("remote", true, 2)]
    [InlineData("remote", false, 0)]
    [InlineData("one confirmed 1", true, 1)]
    public void The_start_of_a_copied_stack_warns_of_its_secrets_and_its_network_storage(
        string volume,
        bool isStopped,
        int warnings
    )
    {
        var sample = CreateCopy();
        sample.AddVolume(volume);
        sample.EnsureService("db");
        sample.Put(SampleObjects.Stack("shop") with { IsStopped = isStopped });

        Assert.Equal(warnings, CopyRules.FindStartWarnings(sample.State, "shop").Count());
    }

    [Fact]
    public void A_volume_in_memory_is_not_shared_with_the_original()
    {
        var sample = CreateCopy();
        var options = new Dictionary<string, string> { ["type"] = "tmpfs" };
        sample.Put(new Volume("shop", new VolumeSpec(SampleState.VolumeName) { Options = options }, []));

        Assert.Null(CopyRules.FindRestoreProblem(sample.State, SampleState.VolumeName));
    }

    private static SampleState CreateCopy()
    {
        var sample = new SampleState();
        sample.Put(sample.State.Settings with { Copy = new ClusterCopy(default, S3: null, IsPaused: true) });
        return sample;
    }
}
