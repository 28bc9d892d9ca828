using Gantry.Manager.Changes;
using Gantry.Model.NodeOperations;
using Gantry.Model.Stacks;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Changes;

/// <summary>A restore of <c>shop_data</c> is under way.</summary>
public sealed class RestoreGuardTests
{
    [Theory]
    [InlineData("stopped", "running", "shop", true)]
    [InlineData("db is stopped", "running", "shop", true)]
    [InlineData("db is stopped", "db is stopped", "shop", false)]
    [InlineData("stopped", "stopped", "shop", false)]
    [InlineData("stopped", "removed", "shop", false)]
    [InlineData("running", "running", "shop", false)]
    [InlineData("stopped", "running", "bank", false)]
    [InlineData("stopped", "running", "shop", false, NodeOperationState.Succeeded)]
    public void Only_a_change_that_starts_a_service_of_the_restored_stack_is_refused(
        string before,
        string after,
        string owner,
        bool isRefused,
        NodeOperationState restore = NodeOperationState.Running
    )
    {
        var sample = new SampleState();
        sample.Put(CreateStack(before));
        sample.Put(SampleObjects.Volume(SampleState.VolumeName, owner));
        sample.Put(
            new NodeOperation(1, NodeOperationType.RestoreVolumes, "restore", NodeId: null, TimeSpan.FromHours(1))
            {
                State = restore,
                Restore = new("b", ["s"], [SampleState.VolumeName]),
            }
        );
        var change = sample.BeginChange();
        change.Tx.Put(CreateStack(after));

        var outcome = RestoreGuard.Check(change, new StackChangeOutcome.DeploymentStarted("shop", default));

        Assert.Equal(isRefused, outcome is StackChangeOutcome.Rejected);
    }

    private static Stack CreateStack(string state) =>
        SampleObjects.Stack("shop") with
        {
            IsStopped = state == "stopped",
            IsRemoved = state == "removed",
            StoppedServices = state == "db is stopped" ? ["db"] : null,
        };
}
