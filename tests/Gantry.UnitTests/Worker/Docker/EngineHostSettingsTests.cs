using System.Net.Sockets;
using Gantry.Host.Files;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.UnitTests.Worker.Docker;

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
    public void Containers_get_the_hard_limit_of_containerd_unless_the_engine_has_a_default_of_its_own()
    {
        var info = new EngineInfo { Containerd = new("/c.sock") };
        _host.Write("proc/self/limits", "Max open files  1073741816  1073741816  files");
        Assert.Null(Settings.FindOpenFileLimit(new EngineInfo()));
        Assert.Equal(1_048_576, Settings.FindOpenFileLimit(info));

        using var containerd = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        containerd.Bind(new UnixDomainSocketEndPoint(_host.GetPath("c.sock")));
        containerd.Listen();
        _host.Write($"proc/{Environment.ProcessId}/limits", "Max open files  1024  524288  files");
        Assert.Equal(524_288, Settings.FindOpenFileLimit(info));

        _host.Write("run/docker.pid", "7\n");
        _host.Write("proc/7/cmdline", "dockerd\0--default-ulimit\0nofile=2048:2048\0");
        Assert.Null(Settings.FindOpenFileLimit(info));

        _host.Write("proc/7/cmdline", "dockerd\0");
        _host.Write(
            "etc/docker/daemon.json",
            """{"default-ulimits": {"nofile": {"Name": "nofile", "Soft": 2048, "Hard": 2048}}}"""
        );
        Assert.Null(Settings.FindOpenFileLimit(info));
    }
}
