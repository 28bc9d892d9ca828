using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Dangers;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Dangers;

/// <summary>
/// The service <c>db</c> gets another mount at <c>/d</c>. The result is <c>none</c>, <c>switch</c>, or <c>empty</c> for a
/// switch after which it starts empty.
/// </summary>
public sealed class StorageVerdictsTests
{
    private const string ProjectVolume = "shop_project-files.data";

    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("'/d'", false, true, "switch")]
    [InlineData("'/d'", false, false, "empty")]
    [InlineData("{type: tmpfs, target: /d}", false, true, "none")]
    [InlineData("'other:/d'", true, true, "empty")]
    [InlineData("", true, false, "switch")]
    public void A_path_returns_to_its_unnamed_volume_only_if_that_exists_and_nothing_else_is_mounted(
        string mount,
        bool isInImage,
        bool hasUnnamed,
        string expected
    )
    {
        var unnamed = VolumeNameTemplate.Expand(AnonymousVolume.GetNameTemplate("shop_db", "/d"), slot: 1, node: null);
        AddVolumes(hasUnnamed ? ["shop_data", unnamed] : ["shop_data"]);
        _sample.Put(_sample.EnsureService("db") with { ImageVolumePaths = isInImage ? ["/d"] : [] });

        Assert.Equal(expected, Find(Declare("'data:/d'"), Declare(mount)));
    }

    [Fact]
    public void A_volume_that_no_node_has_is_not_left_behind() =>
        Assert.Equal("none", Find(Declare("'data:/d'"), Declare("'other:/d'")));

    [Theory]
    [InlineData("shop_data", null, "empty")]
    [InlineData(ProjectVolume, null, "switch")]
    [InlineData("shop_data", "digest", "switch")]
    public void A_switch_from_or_to_a_relative_mount_is_no_empty_start(string volume, string? tree, string expected)
    {
        AddVolumes(volume);
        var before = ChangeMount(Declare("'data:/d'"), mount =>
            mount with
            {
                Source = volume,
                ProjectPath = volume == ProjectVolume ? "./data" : null,
            }
        );
        var after = ChangeMount(Declare("'other:/d'"), mount => mount with { Tree = tree });

        Assert.Equal(expected, Find(before, after));
    }

    private static string Find(DeclaredStack before, DeclaredStack after) =>
        StorageVerdicts.FindWarnings(before, after).Any() ? "switch"
        : StorageVerdicts.FindDangers(before, after).Any(danger => danger.NeedsData) ? "empty"
        : "none";

    private static DeclaredStack ChangeMount(DeclaredStack stack, Func<Mount, Mount> change)
    {
        var service = stack.Services.Single();
        var container = service.Container with { Mounts = [.. service.Container.Mounts.Select(change)] };
        return stack with { Services = [service with { FileSpec = service.FileSpec with { Container = container } }] };
    }

    private void AddVolumes(params string[] names) =>
        _sample.ChangeNode("one", node => node with { MadeVolumes = [.. names.Select(name => new VolumeSpec(name))] });

    private DeclaredStack Declare(string mount)
    {
        _sample.Declare($"services: {{db: {{image: app, volumes: [{mount}]}}}}\nvolumes: {{data: , other: }}");
        return DeclaredStack.Read(_sample.State, "shop");
    }
}
