using Gantry.Tests.Cluster.Simulation;
using Gantry.Tests.Testing;

namespace Gantry.Tests.Cluster;

/// <summary>A single server whose engine and data directory share a small disk.</summary>
[Collection(nameof(InProcess))]
[Trait(Needs.Name, Needs.Root)]
public sealed class DiskPressureTests
{
    [Fact]
    public async Task Blocks_that_only_root_can_use_do_not_count_as_free()
    {
        await using var disk = await Ext4Disk.MountAsync(mebibytes: 64, reservedPercent: 20);
        await using var cluster = await StartAsync(disk);

        disk.Fill(leaving: 4 << 20);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["disk_filling one DiskUsageHigh"], await cluster.ListConditionsAsync());
    }

    private static async Task<TestCluster> StartAsync(Ext4Disk disk)
    {
        var cluster = await TestCluster.StartAsync();
        var node = cluster["one"];
        node.Kill();
        node.Settings = node.Settings with { DataDirectory = $"{disk.Folder}/data" };
        node.Engine.Info = node.Engine.Info with { DockerRootDir = disk.Folder };
        await node.StartAsync();
        return cluster;
    }
}
