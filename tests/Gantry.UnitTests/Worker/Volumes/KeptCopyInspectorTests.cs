using Gantry.Model.Volumes;
using Gantry.UnitTests.Store;
using Gantry.Worker.Volumes;

namespace Gantry.UnitTests.Worker.Volumes;

/// <summary>Tests the last checks of a node before it deletes a copy that has expired.</summary>
public sealed class KeptCopyInspectorTests
{
    private const string Name = "shop_data";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("a file was written", false)]
    [InlineData("it has become the home", false)]
    [InlineData("it is not ours", false)]
    public async Task A_copy_is_deleted_only_if_it_is_ours_and_as_it_was_measured(string fact, bool isDeleted)
    {
        using var folder = new TemporaryFolder();
        await using var worker = new WorkerNode();
        worker.Engine.VolumesFolder = folder.Path;
        var volumes = worker.Node.Volumes;
        var volume =
            fact == "it is not ours"
                ? await worker.Engine.Volumes.CreateAsync(new(Name), Ct)
                : await volumes.CreateAsync(new VolumeSpec(Name), mustBePlain: false, Ct);
        var inspector = new KeptCopyInspector(volumes);
        await inspector.MeasureAsync(new(Name, SampleObjects.Time), Ct);
        var measured = VolumeFolder.Find(volume)!.ReadMarker()!.Kept!;
        if (fact == "a file was written")
            await File.WriteAllTextAsync(Path.Combine(volume.Mountpoint!, "order"), "x", Ct);
        if (fact == "it has become the home")
            volumes.Markers.Write(volume, marker => marker! with { Kept = null });

        var result = await inspector.ExpireAsync(new(Name, measured), Ct);

        Assert.Equal(isDeleted, result);
        Assert.Equal(isDeleted, await volumes.FindAsync(Name, Ct) is null);
    }

    [Fact]
    public async Task A_copy_on_other_storage_gets_no_digest_and_so_never_expires()
    {
        using var folder = new TemporaryFolder();
        await using var worker = new WorkerNode();
        worker.Engine.VolumesFolder = folder.Path;
        var spec = new VolumeSpec(Name)
        {
            Options = new Dictionary<string, string> { ["type"] = "ext4", ["device"] = "/dev/sdb" },
        };
        var volume = await worker.Node.Volumes.CreateAsync(spec, mustBePlain: false, Ct);

        await new KeptCopyInspector(worker.Node.Volumes).MeasureAsync(new(Name, SampleObjects.Time), Ct);

        Assert.Equal(new KeptCopy(SampleObjects.Time), VolumeFolder.Find(volume)!.ReadMarker()!.Kept);
    }
}
