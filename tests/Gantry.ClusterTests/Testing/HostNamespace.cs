using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Testing;

/// <summary>A network namespace that simulates another machine, with isolated ports and packet rules.</summary>
internal sealed class HostNamespace : IAsyncDisposable
{
    /// <summary>The prefix of all names in this test run.</summary>
    public static readonly string Prefix = "gc" + RandomNumberGenerator.GetHexString(4, lowercase: true);

    // Null after deletion, because the kernel may reuse the ID.
    private string? _network;

    private HostNamespace() { }

    /// <summary>A unique name, also used for the folder and cgroups of an engine in this namespace.</summary>
    public string Name { get; } = Prefix + RandomNumberGenerator.GetHexString(8, lowercase: true);

    /// <summary>
    /// The command prefix that enters the namespace. `ip netns exec` would remount /sys without the cgroups that an
    /// engine needs.
    /// </summary>
    public IReadOnlyList<string> Enter => ["nsenter", $"--net=/run/netns/{Name}"];

    /// <summary>
    /// The processes in this namespace: the engine and gantry, but not containers with their own network.
    /// </summary>
    public IReadOnlyList<int> Processes => HostProcesses.InNamespace("net", _network);

    /// <summary>The binary that servers and workers run here, or null for the one that all tests share.</summary>
    public string? Binary { get; set; }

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
    /// Recreates the namespace without interfaces, rules or sockets, as after a reboot. It must have no processes.
    /// </summary>
    public async Task RenewAsync(CancellationToken ct)
    {
        await DisposeAsync();
        await AddAsync(ct);
    }

    public async ValueTask DisposeAsync()
    {
        _network = null;
        await HostTool.RunAsync(CancellationToken.None, "ip", "netns", "delete", Name);
    }

    [DllImport("libc", EntryPoint = "setns")]
    private static extern int SetNamespace(SafeHandle file, int type);

    private async Task AddAsync(CancellationToken ct)
    {
        await HostTool.RunAsync(ct, "ip", "netns", "add", Name);
        await HostTool.RunAsync(ct, "ip", "-n", Name, "link", "set", "lo", "up");
        _network = await RunAsync(ct, "readlink", "/proc/self/ns/net");
    }
}
