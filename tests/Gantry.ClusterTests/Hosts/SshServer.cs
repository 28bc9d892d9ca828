using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Hosts;

/// <summary>
/// A real sshd on a lab machine, and a home folder with a key for root. Because lab machines share one disk, sessions
/// get private node folders, and the machine's engine at the default socket path.
/// </summary>
internal sealed class SshServer : IAsyncDisposable
{
    private const string OwnFolders =
        "for folder in /var/lib /var/log /usr/local/bin /run; do mount -t tmpfs tmpfs $folder; done; mkdir /run/sshd; touch /run/docker.sock; "
        + "mount --bind \"$1\" /run/docker.sock; shift; exec \"$@\"";

    private readonly LabMachine _machine;
    private readonly Process _process;

    private SshServer(LabMachine machine, string home, string hostKey)
    {
        (_machine, Home) = (machine, home);
        string[] options =
        [
            $"HostKey={hostKey}",
            $"AuthorizedKeysFile={home}/.ssh/id.pub",
            "PermitRootLogin=yes",
            "PasswordAuthentication=no",
            "UsePAM=no",
            "StrictModes=no",
            $"PidFile={home}/sshd.pid",
        ];
        string[] sshd =
        [
            "/usr/sbin/sshd",
            "-D",
            "-e",
            "-f",
            "/dev/null",
            .. options.SelectMany(o => (string[])["-o", o]),
        ];
        var enter = machine.Network.Enter;
        var start = new ProcessStartInfo(
            enter[0],
            [.. enter.Skip(1), "unshare", "--mount", "sh", "-c", OwnFolders, "sh", machine.Engine.SocketPath, .. sshd]
        )
        {
            RedirectStandardError = true,
        };
        _process = Process.Start(start) ?? throw new InvalidOperationException("sshd did not start.");
        _process.ErrorDataReceived += (_, _) => { };
        _process.BeginErrorReadLine();
    }

    /// <summary>The client's home folder, which holds the SSH files.</summary>
    public string Home { get; }

    public string Identity => Path.Combine(Home, ".ssh", "id");

    public required string Fingerprint { get; init; }

    public static async Task<SshServer> StartAsync(LabMachine machine, CancellationToken ct)
    {
        var home = Directory.CreateTempSubdirectory("gc-ssh-home-").FullName;
        Directory.CreateDirectory(
            Path.Combine(home, ".ssh"),
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        );
        var hostKey = Path.Combine(home, "host");
        await HostTool.RunAsync(
            ct,
            "ssh-keygen",
            "-q",
            "-t",
            "ed25519",
            "-N",
            "",
            "-f",
            Path.Combine(home, ".ssh", "id")
        );
        await HostTool.RunAsync(ct, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", hostKey);
        var fingerprint = (await HostTool.RunAsync(ct, "ssh-keygen", "-l", "-f", hostKey)).Split(' ')[1];
        var server = new SshServer(machine, home, hostKey) { Fingerprint = fingerprint };
        await Eventually.HoldsAsync(
            _ => Task.FromResult(server.Listens()),
            Eventually.WaitTimeout,
            () => Task.FromResult("sshd listens"),
            ct
        );
        return server;
    }

    /// <summary>Runs a command in the mount namespace of the SSH sessions.</summary>
    public Task<string> InsideAsync(CancellationToken ct, params string[] command) =>
        HostTool.RunAsync(ct, ["nsenter", $"--mount=/proc/{_process.Id}/ns/mnt", .. command]);

    public async ValueTask DisposeAsync()
    {
        // The private folders disappear when the machine's last process exits.
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        Directory.Delete(Home, recursive: true);
    }

    private bool Listens()
    {
        if (_process.HasExited)
            Assert.Fail("sshd ended where it should listen.");
        using var socket = NetworkNamespace.Open(
            $"/run/netns/{_machine.Network.Name}",
            SocketType.Stream,
            ProtocolType.Tcp
        );
        try
        {
            socket.Connect(IPAddress.Loopback, 22);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
