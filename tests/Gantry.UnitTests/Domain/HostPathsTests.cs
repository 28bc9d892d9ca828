using Gantry.Model.Services;

namespace Gantry.UnitTests.Domain;

/// <summary>Tests which mounts count as data on a node.</summary>
public sealed class HostPathsTests
{
    /// <param name="expected">The lists that have the source: writable, with temporary, mounted and unshared.</param>
    [Theory]
    [InlineData("/srv/data", "bind", "wtmu")]
    [InlineData("/etc/letsencrypt", "bind", "wtmu")]
    [InlineData("/srv/data", "bind of a global service", "wt")]
    [InlineData("/srv/data", "read-only", "m")]
    [InlineData("/srv/data", "read-only of a global service", "")]
    [InlineData("/srv/data", "shared", "wt")]
    [InlineData("/srv/app.sock", "bind", "")]
    [InlineData("/etc/hosts", "bind", "")]
    [InlineData("/var/log/app", "bind", "")]
    [InlineData("/var/log/app", "read-only", "")]
    [InlineData("/tmp/db", "bind", "t")]
    [InlineData("/tmp/db", "read-only", "")]
    [InlineData("/srv/{{.Task.ID}}", "bind", "")]
    [InlineData("/srv/{{.Task.Name}}", "bind", "")]
    [InlineData("data", "volume", "")]
    [InlineData("data", "read-only volume", "")]
    public void Only_a_folder_that_a_later_task_needs_is_data(string source, string kind, string expected)
    {
        var type = kind.EndsWith("volume", StringComparison.Ordinal) ? MountType.Volume : MountType.Bind;
        var mount = new Mount(type, source, "/d", ReadOnly: kind.StartsWith("read-only", StringComparison.Ordinal));
        var spec = new ServiceSpec("db", new ContainerSpec("db") { Mounts = [mount] });
        if (kind.EndsWith("global service", StringComparison.Ordinal))
            spec = spec with { Mode = ServiceMode.Global };
        if (kind == "shared")
            spec = spec with { Placement = spec.Placement with { SharedFolders = [source] } };

        IEnumerable<string>[] lists =
        [
            HostPaths.GetWritable(spec.Container),
            HostPaths.GetWritableWithTemporary(spec.Container),
            HostPaths.GetMounted(spec),
            HostPaths.GetUnshared(spec),
        ];

        Assert.Equal(expected, string.Concat("wtmu".Where((_, index) => lists[index].Contains(source))));
    }

    [Fact]
    public void A_volume_is_no_part_of_the_system() =>
        Assert.False(HostPaths.IsSystem(new Mount(MountType.Volume, "app.sock", "/d")));

    [Theory]
    [InlineData("/srv", "/srv/db", true)]
    [InlineData("/srv/db", "/srv", true)]
    [InlineData("/srv/db", "/srv/db2", false)]
    public void A_folder_overlaps_with_those_above_and_below_it(string one, string other, bool overlaps) =>
        Assert.Equal(overlaps, HostPaths.Overlap(one, other));
}
