using Gantry.Model.Files;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Tests.Worker.Docker;

/// <summary>The defaults that Engine 29 has changed.</summary>
public sealed class EngineHostSettingsTests : IDisposable
{
    private readonly WorkFolder _host = new("host");

    private EngineHostSettings Settings => new(_host.FullPath);

    public void Dispose() => _host.Dispose();

    [Fact]
    public void Images_are_outside_the_data_root_only_in_the_store_of_a_separate_containerd()
    {
        var classic = new EngineInfo
        {
            DockerRootDir = "/data/docker",
            Containerd = new("/run/containerd/containerd.sock"),
        };
        var store = classic with
        {
            DriverStatus =
            [
                ["driver-type", "io.containerd.snapshotter.v1"],
            ],
        };

        Assert.Equal("/data/docker", Settings.FindImageFolder(classic));
        Assert.Equal(
            "/data/docker",
            Settings.FindImageFolder(store with { Containerd = new("/var/run/docker/containerd/containerd.sock") })
        );
        _host.Write("etc/containerd/config.toml", "#root = \"/old\"\n[plugins]\nroot = \"/plugin\"\n");
        Assert.Equal("/var/lib/containerd", Settings.FindImageFolder(store));
        _host.Write("etc/containerd/config.toml", "version = 2\nroot = \"/data/containerd\"\n");
        Assert.Equal("/data/containerd", Settings.FindImageFolder(store));
    }

    [Fact]
    public void Containers_get_more_open_files_on_engine_29_unless_it_has_a_default_of_its_own()
    {
        Assert.Null(Settings.FindOpenFileLimit("28.5.2"));
        Assert.True(Settings.FindOpenFileLimit("29.0.1") > 1024);
        _host.Write(
            "etc/docker/daemon.json",
            """{"default-ulimits": {"nofile": {"Name": "nofile", "Soft": 2048, "Hard": 2048}}}"""
        );
        Assert.Null(Settings.FindOpenFileLimit("29.0.1"));
    }
}
