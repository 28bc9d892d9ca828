using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// A network and a mount namespace that simulate another machine, with its own ports, packet rules, mounts and
/// <see cref="LocalDisk"/>. Other files are shared with the tests, which read its logs and data.
/// </summary>
internal sealed class HostNamespace : IAsyncDisposable
{
    /// <summary>The prefix of all names in this test run.</summary>
    public static readonly string Prefix = "gc" + RandomNumberGenerator.GetHexString(4, lowercase: true);

    /// <summary>A folder that has the same path on every machine and for the tests, but different files.</summary>
    public static readonly string LocalDisk = Directory
        .CreateDirectory(Path.Combine(Path.GetTempPath(), "gantry-local"))
        .FullName;

    // Mounts are shared, as under systemd, so that the machine's engine sees those of its worker.
    private const string MountAndWait = "mount --bind \"$1\" \"$2\" && mount --make-rshared / && echo && read -r _";

    // A worker sets hairpin mode in /sys. The rest of /sys stays, because the cgroups are mounted there.
    private const string MountInterfaces =
        "mount -t sysfs sysfs $1; for path in class/net devices/virtual/net; do mount --bind $1/$path /sys/$path; done; umount $1";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-host-");
    private HeldNamespace? _mounts;

    // Null after deletion, because the kernel may reuse the ID.
    private string? _network;

    private HostNamespace() { }

    /// <summary>A unique name, also used for the folder and cgroups of an engine in this namespace.</summary>
    public string Name { get; } = Prefix + RandomNumberGenerator.GetHexString(8, lowercase: true);

    /// <summary>
    /// The command prefix that enters the machine. `ip netns exec` would remount /sys without the cgroups that an
    /// engine needs.
    /// </summary>
    public IReadOnlyList<string> Enter => ["/bin/sh", EnterScript];

    /// <summary>The command prefix that enters only the machine's network.</summary>
    public IReadOnlyList<string> EnterNetwork => ["nsenter", $"--net=/run/netns/{Name}"];

    /// <summary>
    /// The processes in this namespace: the engine and gantry, but not containers with their own network.
    /// </summary>
    public IReadOnlyList<int> Processes => HostProcesses.InNamespace("net", _network);

    /// <summary>The binary that servers and workers run here, or null for the one that all tests share.</summary>
    public string? Binary { get; set; }

    /// <summary>A folder that both the machine and the tests see. It is deleted with the machine.</summary>
    public string Folder => _folder.FullName;

    private string EnterScript => Path.Combine(Folder, "enter");

    /// <summary>Creates a folder that no machine sees, like a project on a user's laptop.</summary>
    public static DirectoryInfo CreateClientFolder() =>
        Directory.CreateDirectory(Path.Combine(LocalDisk, RandomNumberGenerator.GetHexString(12, lowercase: true)));

    public static async Task<HostNamespace> CreateAsync(CancellationToken ct)
    {
        var host = new HostNamespace();
        try
        {
            await host.AddAsync(ct);
            return host;
        }
        catch
        {
            await HostTool.TryRunAsync(CancellationToken.None, "ip", "netns", "delete", host.Name);
            host._folder.Delete(recursive: true);
            throw;
        }
    }

    public Task<string> RunAsync(CancellationToken ct, params string[] command) =>
        HostTool.RunAsync(ct, [.. Enter, .. command]);

    /// <summary>Starts a program whose output is discarded. It ends with the machine.</summary>
    public Process Start(params string[] command) =>
        Process.Start("sh", ["-c", "exec \"$@\" >/dev/null 2>&1", "sh", .. Enter, .. command]);

    /// <summary>Creates a TCP socket in this namespace, bound to a free port of the address.</summary>
    public Task<Socket> BindAsync(string address) =>
        // The thread enters the namespace, and ends afterwards.
        Task.Factory.StartNew(
            () =>
            {
                using var file = File.OpenHandle($"/run/netns/{Name}");
                if (SetNamespace(file, type: 0) != 0)
                    throw new InvalidOperationException($"Cannot enter the network namespace {Name}.");
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                socket.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
                return socket;
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>
    /// Removes all interfaces, rules, sockets and mounts, as a reboot does. The machine must have no processes.
    /// </summary>
    public async Task RenewAsync(CancellationToken ct)
    {
        await RemoveAsync();
        await AddAsync(ct);
    }

    public async ValueTask DisposeAsync()
    {
        await RemoveAsync();
        _folder.Delete(recursive: true);
    }

    [DllImport("libc", EntryPoint = "setns")]
    private static extern int SetNamespace(SafeHandle file, int type);

    private async Task AddAsync(CancellationToken ct)
    {
        await HostTool.RunAsync(ct, "ip", "netns", "add", Name);
        await HostTool.RunAsync(ct, "ip", "-n", Name, "link", "set", "lo", "up");
        _mounts = await CreateMountNamespaceAsync(ct);

        // Entering a mount namespace resets the working directory. A test may have emptied PATH.
        await File.WriteAllTextAsync(
            EnterScript,
            $"exec /usr/bin/nsenter --net=/run/netns/{Name} --mount={_mounts.Path} /usr/bin/env -C \"$PWD\" \"$@\"\n",
            ct
        );
        await RunAsync(ct, "sh", "-ec", MountInterfaces, "sh", _folder.CreateSubdirectory("sys").FullName);
        _network = await RunAsync(ct, "readlink", "/proc/self/ns/net");
    }

    private async Task<HeldNamespace> CreateMountNamespaceAsync(CancellationToken ct)
    {
        var disk = _folder.CreateSubdirectory("local").FullName;
        using var process = Process.Start(
            new ProcessStartInfo(
                "unshare",
                ["--mount", "--propagation", "slave", "sh", "-c", MountAndWait, "sh", disk, LocalDisk]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        await using var input = process.StandardInput;
        await process.StandardOutput.ReadLineAsync(ct);
        return HeldNamespace.FromMounts(process.Id)
            ?? throw new InvalidOperationException($"Cannot create the mount namespace of {Name}.");
    }

    private async Task RemoveAsync()
    {
        _network = null;
        _mounts?.Dispose();
        await HostTool.RunAsync(CancellationToken.None, "ip", "netns", "delete", Name);
    }
}
