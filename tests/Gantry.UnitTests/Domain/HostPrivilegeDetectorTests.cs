using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.UnitTests.Domain;

public sealed class HostPrivilegeDetectorTests
{
    [Theory]
    [InlineData("tmpfs", "tmpfs", "size=1m", false)]
    [InlineData("proc", "none", "", true)]
    [InlineData("tmpfs", "/dev/sda", "", true)]
    [InlineData("tmpfs", "tmpfs", "size=1m,rbind", true)]
    public void A_volume_with_options_has_host_access_unless_it_is_a_plain_tmpfs(
        string type,
        string device,
        string flags,
        bool hasAccess
    )
    {
        var options = new Dictionary<string, string>
        {
            ["type"] = type,
            ["device"] = device,
            ["o"] = flags,
        };

        Assert.Equal(hasAccess, HostPrivilegeDetector.HasHostAccess(new VolumeSpec("data") { Options = options }));
    }

    [Theory]
    [InlineData("overlay", false)]
    [InlineData("macvlan", true)]
    public void A_network_has_host_access_unless_it_is_a_bridge(string driver, bool hasAccess) =>
        Assert.Equal(hasAccess, HostPrivilegeDetector.HasHostAccess(new NetworkSpec("lan") { Driver = driver }));
}
