using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>
/// What <c>./dev publish</c> makes, installed as its users install it. <c>GANTRY_PACKAGES</c> names its folder.
/// </summary>
[Trait(Tier.Name, Tier.Smoke)]
public sealed class PackageTests(LocalEngine engine) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-package-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_package_installs_the_binary_its_units_and_the_group_and_can_be_removed()
    {
        // Installs into a temporary overlay of this machine's file system, so that dpkg's changes are discarded.
        const string Install = """
            set -e
            cd "$1"
            mkdir upper work root
            mount -t tmpfs tmpfs "$PWD/upper"
            mkdir upper/files upper/work
            mount -t overlay overlay -o "lowerdir=/,upperdir=$PWD/upper/files,workdir=$PWD/upper/work" root
            mount --bind "$2" root/mnt
            mount -t proc proc root/proc
            chroot root sh -ec '
              dpkg --install /mnt/gantry_*.deb >&2
              gantry version --help >/dev/null && echo "runs"
              getent group gantry | cut -d: -f1
              systemd-analyze verify --man=no gantry.service gantry-worker.service && echo "units are valid"
              dpkg --purge gantry >&2
              [ -e /usr/bin/gantry ] || echo "removed"'
            """;

        var message = await HostTool.RunAsync(
            Ct,
            "unshare",
            "--mount",
            "--propagation",
            "private",
            "sh",
            "-c",
            Install,
            "sh",
            _folder.FullName,
            Packages()
        );

        Assert.Equal("runs\ngantry\nunits are valid\nremoved", message);
    }

    [Fact]
    public async Task A_server_started_from_the_container_image_runs_a_stack()
    {
        var loaded = await HostTool.RunAsync(
            Ct,
            "docker",
            "load",
            "--input",
            Path.Combine(Packages(), "gantry-image.tar.gz")
        );
        var image = loaded[(loaded.LastIndexOf(' ') + 1)..];
        var (ports, name) = (Ports.FindFree(3), Path.GetFileName(_folder.FullName).ToLowerInvariant());
        var socket = Path.Combine(_folder.FullName, "gantry.sock");
        await HostTool.RunAsync(
            Ct,
            "docker",
            "run",
            "--detach",
            "--name",
            name,
            "--network",
            "host",
            "--pid",
            "host",
            "--cap-add",
            "NET_ADMIN",
            "--cap-add",
            "SYS_ADMIN",
            "--cap-add",
            "SYS_PTRACE",
            "--cap-add",
            "IPC_LOCK",
            "--security-opt",
            "systempaths=unconfined",
            "--security-opt",
            "apparmor=unconfined",
            "--volume",
            "/sys:/sys",
            "--volume",
            $"{engine.Address.SocketPath}:/var/run/docker.sock",
            "--volume",
            $"{_folder.FullName}:{_folder.FullName}",
            image,
            "server",
            "--data-dir",
            Path.Combine(_folder.FullName, "data"),
            "--socket",
            socket,
            "--advertise",
            "127.0.0.1",
            "--api-listen",
            $"127.0.0.1:{ports[0]}",
            "--telemetry-listen",
            $"127.0.0.1:{ports[1]}",
            "--dns-listen",
            "off"
        );
        var client = new GantryCommand(_folder.FullName) { ["GANTRY_HOST"] = $"unix://{socket}" };
        await File.WriteAllTextAsync(
            Path.Combine(_folder.FullName, "compose.yaml"),
            $"services: {{web: {{image: '{LocalEngine.Busybox}', command: httpd -f -p 80, init: true, ports: ['127.0.0.1:{ports[2]}:80']}}}}",
            Ct
        );
        try
        {
            await Eventually.HoldsAsync(
                async ct => (await client.RunAsync(ct, "health")).ExitCode == 0,
                Eventually.WaitTimeout,
                () => HostTool.RunAsync(Ct, "docker", "logs", name),
                Ct
            );

            (await client.RunAsync(Ct, "deploy", name, "-f", "compose.yaml", "--yes")).ExpectSuccess();
            Assert.Contains(
                $"{name}_web.1",
                (await client.RunAsync(Ct, "ps", name)).ExpectSuccess().Output,
                StringComparison.Ordinal
            );

            await HostTool.RunAsync(Ct, "docker", "exec", name, "gantry-healthcheck");

            // A secret with `uid` needs chown.
            await HostTool.RunAsync(
                Ct,
                "docker",
                "exec",
                name,
                "chown",
                "7:8",
                Path.Combine(_folder.FullName, "compose.yaml")
            );
            (await client.RunAsync(Ct, "stack", "rm", name, "--yes")).ExpectSuccess();
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "docker", "rm", "--force", name);
        }
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static string Packages() =>
        Environment.GetEnvironmentVariable("GANTRY_PACKAGES") is { Length: > 0 } named
            ? Path.GetFullPath(named)
            : throw new InvalidOperationException(
                "These tests install what ./dev publish makes. Run it, and name its folder in GANTRY_PACKAGES."
            );
}
