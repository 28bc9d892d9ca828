using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Labs;

/// <summary>
/// A real sshd on a lab machine, and a home folder with a key for root. Because lab machines share one disk, sessions
/// get private node folders, a private /etc, a host name, and the machine's engine at the default socket path.
/// </summary>
internal sealed class SshServer : IAsyncDisposable
{
    // The engine mounts secrets and project files from two of these folders, so those stay shared with it.
    private const string OwnFolders = """
        shared="/run/gantry/files /var/lib/gantry/project-files"
        detach() { mount --make-private "$(findmnt -no TARGET -T $1 | head -n 1)"; }
        mount_empty() { mkdir -p $1; detach $1; mount -t tmpfs tmpfs $1; }
        move() { detach ${1%/*}; mkdir -p $2; mount --no-mtab --move $1 $2; }
        if [ "$1" = share ]; then
          for folder in $shared; do mkdir -p $folder; mount -t tmpfs tmpfs $folder; done
          exec unshare --mount --uts --propagation unchanged sh -ec "$0" "$0" own "$2" "$3" "$4"
        fi

        mount_empty /media
        for folder in $shared; do move $folder /media$folder; done
        for folder in /var/lib /var/log /usr/local/bin /usr/local/lib ~root/.config /run; do mount_empty $folder; done
        for folder in $shared; do move /media$folder $folder; done
        cp -a /etc /run/etc; detach /etc; mount --bind /run/etc /etc
        hostname "$3"; mkdir /run/sshd; touch /run/docker.sock; mount --bind "$2" /run/docker.sock
        exec /usr/sbin/sshd -D -e -f "$4"
        """;

    private readonly LabMachine _machine;
    private readonly Process _process;

    private SshServer(LabMachine machine, string home, string hostKey, string? variables)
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
            .. variables is null ? [] : (string[])[$"SetEnv={variables}"],
        ];
        var (config, enter) = (Path.Combine(home, "sshd_config"), machine.Network.Enter);
        File.WriteAllLines(config, options);
        var start = new ProcessStartInfo(
            enter[0],
            [
                .. enter.Skip(1),
                "sh",
                "-ec",
                OwnFolders,
                OwnFolders,
                "share",
                machine.Engine.SocketPath,
                machine.Name,
                config,
            ]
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

    /// <summary>Its line for a known_hosts file.</summary>
    public string KnownHost => $"{_machine.Address} {File.ReadAllText(Path.Combine(Home, "host.pub"))}";

    /// <param name="variables">For each session, as <c>NAME=VALUE …</c>.</param>
    public static async Task<SshServer> StartAsync(LabMachine machine, CancellationToken ct, string? variables = null)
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
        var server = new SshServer(machine, home, hostKey, variables) { Fingerprint = fingerprint };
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

    /// <summary>Runs a shell script as an SSH session would.</summary>
    public Task<string> RunScriptAsync(string script, CancellationToken ct) =>
        HostTool.RunAsync(ct, "nsenter", $"--target={_process.Id}", "--mount", "--net", "--uts", "sh", "-ec", script);

    /// <summary>Does what the package of ufw does when it is installed, and then what its administrator does.</summary>
    public Task EnableUfwAsync(CancellationToken ct) =>
        RunScriptAsync(
            "cp /usr/share/ufw/ufw.conf /usr/share/ufw/iptables/*.rules /etc/ufw/; ufw logging off; ufw allow 22/tcp; ufw --force enable",
            ct
        );

    /// <summary>Creates a folder for <c>PATH</c> with an ssh that knows these servers, and has their keys.</summary>
    public static async Task<string> CreateClientAsync(IReadOnlyList<SshServer> servers, CancellationToken ct)
    {
        // ssh finds the user's settings and known hosts by the password database, not by HOME.
        var folder = Directory.CreateDirectory(Path.Combine(servers[0].Home, "known")).FullName;
        await File.WriteAllLinesAsync($"{folder}/known_hosts", servers.Select(server => server.KnownHost), ct);
        await File.WriteAllLinesAsync(
            $"{folder}/config",
            [
                $"UserKnownHostsFile {folder}/known_hosts",
                "IdentityAgent none",
                .. servers.Select(server => $"IdentityFile {server.Identity}"),
            ],
            ct
        );
        await File.WriteAllTextAsync($"{folder}/ssh", $"#!/bin/sh\nexec /usr/bin/ssh -F {folder}/config \"$@\"\n", ct);
        await HostTool.RunAsync(ct, "chmod", "+x", $"{folder}/ssh");
        return folder;
    }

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
