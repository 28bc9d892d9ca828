using Gantry.Model.Nodes;
using Gantry.Orchestration.Queries;

namespace Gantry.UnitTests.Store;

public sealed class NodeDiskPressureDetectorTests
{
    [Theory]
    [InlineData(false, 94, false)]
    [InlineData(false, 95, true)]
    [InlineData(true, 90, true)]
    [InlineData(true, 89, false)]
    public void A_disk_is_full_from_95_percent_on_and_has_room_again_below_90(bool wasFull, long used, bool isFull) =>
        Assert.Equal(isFull, NodeDiskPressureDetector.IsFull(wasFull, used / 100.0));

    [Theory]
    [InlineData(0, 100)]
    [InlineData(100, 0)]
    public void A_disk_with_unknown_size_or_usage_is_not_full(long used, long size)
    {
        var facts = ReportedNodeProperties.Unknown with { DiskBytes = size };
        var node = new Node(default, "one", NodeState.Ready, NodeAvailability.Active, "192.0.2.1", facts, 0, default)
        {
            Usage = NodeResourceUsage.None with { DiskUsedBytes = used },
        };

        Assert.False(NodeDiskPressureDetector.IsFull(wasFull: true, NodeDiskPressureDetector.GetShare(node)));
    }
}
