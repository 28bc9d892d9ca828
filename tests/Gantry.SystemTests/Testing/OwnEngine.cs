using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Gantry.Testing.Docker;
using Gantry.Worker.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// A private dockerd with its own data, containerd and bridge. On the test host's network it leaves the packet filter
/// to the main engine. In its own network namespace it manages the filter, and can also be killed or frozen. It can be
/// stopped and restarted on the same data.
/// </summary>
/// <remarks>Never pass <c>--bridge none</c>: dockerd would remove docker0, even if another engine owns it.</remarks>
internal sealed class OwnEngine : IAsyncDisposable
{
    /// <summary>
    /// On its own host, the engine sees that host's mounts but keeps its own private, so they vanish with its last
    /// process, as in a power loss. /run/containerd is empty, or all engines would share the test host's containerd.
    /// </summary>
    private const string OwnMounts = "mkdir -p /run/containerd && mount -t tmpfs tmpfs /run/containerd && exec \"$@\"";

    private readonly DirectoryInfo _folder;
    private readonly string _dataRoot;
    private readonly HostNamespace? _host;
    private readonly string _bridge = "gc" + RandomNumberGenerator.GetHexString(8, lowercase: true);
    private readonly ConcurrentDictionary<string, ClusterContainer> _known = new();
    private Process? _process;
    private HeldNamespace? _mounts;
    private (Process? Process, string Message)? _hang;

    private OwnEngine(string? dataRoot, HostNamespace? host)
    {
        _host = host;
        _folder = Directory.CreateTempSubdirectory($"{host?.Name ?? "gc"}-engine-");
        _dataRoot = dataRoot ?? Path.Combine(_folder.FullName, "data");
        Engine = new DockerEngine(EngineAddress.From($"unix://{SocketPath}", null), TimeProvider.System);
    }

    public string SocketPath => Path.Combine(_folder.FullName, "e.sock");

    public DockerEngine Engine { get; }

    public string Folder => _folder.FullName;

    /// <summary>The script that the next start runs in the engine's own mounts. Its arguments are the command.</summary>
    public string StartScript { private get; set; } = OwnMounts;

    /// <summary>The path of the engine's mount table, which includes its private mounts.</summary>
    public string MountsPath =>
        $"/proc/{(_process ?? throw new InvalidOperationException("It was never started.")).Id}/mounts";

    public bool HasExited => _process is null or { HasExited: true };

    /// <summary>
    /// The processes of dockerd, containerd, the shims and the containers. Requires a host namespace.
    /// </summary>
    public IReadOnlyList<int> Processes
    {
        get
        {
            // Look up the namespace lazily: a dockerd that has just started is still in that of the tests.
            int[] dockerd = _process is { HasExited: false } process ? [process.Id] : [];
            if (dockerd is [var pid])
                _mounts ??= HeldNamespace.FromMounts(pid);
            return
            [
                .. dockerd,
                .. HostProcesses.InNamespace("mnt", _mounts?.Id).Except(dockerd),
                .. HostProcesses.Under(Host.Name).Select(p => p.Pid),
            ];
        }
    }

    private string LogPath => Path.Combine(_folder.FullName, "log");

    private string ConfigPath => Path.Combine(_folder.FullName, "daemon.json");

    private string ExecRoot => Path.Combine(_folder.FullName, "exec");

    private string PidPath => Path.Combine(_folder.FullName, "pid");

    private HostNamespace Host =>
        _host ?? throw new InvalidOperationException("This engine shares the cgroups of this machine.");

    /// <param name="dataRoot">Where it keeps images and containers; null: in a folder of its own.</param>
    /// <param name="host">The machine to run on, or null for the test host.</param>
    /// <param name="images">
    /// An archive from <c>docker save</c>, which keeps image IDs equal across engines. If null, busybox is built.
    /// </param>
    /// <param name="hasContainerdStore">Null for the image store of the other engines.</param>
    public static async Task<OwnEngine> StartAsync(
        CancellationToken ct,
        string? dataRoot = null,
        HostNamespace? host = null,
        string? images = null,
        bool? hasContainerdStore = null
    )
    {
        var engine = new OwnEngine(dataRoot, host);
        try
        {
            if (hasContainerdStore is { } isOn)
                await File.WriteAllTextAsync(
                    engine.ConfigPath,
                    $$$"""{"features": {"containerd-snapshotter": {{{(isOn ? "true" : "false")}}}}}""",
                    ct
                );
            if (host is null)
                await engine.MakeBridgeAsync(ct);
            await engine.StartAgainAsync(ct);
            if (images is not null)
            {
                await engine.RunDockerAsync(ct, "load", "-q", "-i", images);
                return engine;
            }

            await using var tar = await BusyboxTar.CreateAsync(ct);
            await engine.Engine.Images.ImportAsync(tar, "busybox", "1.36", ["CMD [\"sh\"]"], ct);
            return engine;
        }
        catch
        {
            await engine.DisposeAsync();
            throw;
        }
    }

    public async Task StartAgainAsync(CancellationToken ct)
    {
        _process?.Dispose();
        _mounts?.Dispose();
        _mounts = null;

        // Redirect the output through a shell, because an unread pipe would block dockerd.
        _process = Process.Start(
            new ProcessStartInfo(
                "/bin/sh",
                [
                    "-c",
                    "log=$1; shift; exec \"$@\" >>\"$log\" 2>&1 </dev/null",
                    "sh",
                    LogPath,
                    .. Enter(),
                    "dockerd",
                    .. Flags(),
                ]
            )
        ) ?? throw new InvalidOperationException("dockerd did not start.");
        await Eventually.HoldsAsync(AnswersAsync, Eventually.WaitTimeout, () => File.ReadAllTextAsync(LogPath, ct), ct);
        if (_host is not null)
            _mounts = HeldNamespace.FromMounts(_process.Id);
    }

    /// <summary>Stops the engine and its containers, like <c>systemctl stop docker</c>.</summary>
    public async Task StopAsync(CancellationToken ct)
    {
        if (_process is not { HasExited: false } process)
            return;
        await HostTool.RunAsync(ct, "kill", "-TERM", process.Id.ToString(CultureInfo.InvariantCulture));
        await process.WaitForExitAsync(ct);
    }

    /// <summary>Kills the engine and its containers with <c>kill -9</c>. Requires a host namespace.</summary>
    public async Task KillAsync(CancellationToken ct)
    {
        await HostProcesses.EndAsync(() => Processes, ct);
        if (_process is not null)
            await _process.WaitForExitAsync(ct);
        _mounts?.Dispose();
        _mounts = null;

        // Clear the runtime state that normally lives in /run, or the next dockerd would wait for the old containerd.
        if (Directory.Exists(ExecRoot))
            Directory.Delete(ExecRoot, recursive: true);
        File.Delete(PidPath);
        File.Delete(SocketPath);
    }

    /// <summary>Suspends the engine, so that calls hang. Its containers keep running.</summary>
    public void Freeze()
    {
        Signal(HostProcesses.Stop);

        // The other threads go on until the one that takes the signal has had its turn.
        Assert.True(
            SpinWait.SpinUntil(
                () => _process is not { HasExited: false } process || HostProcesses.IsStopped(process.Id),
                Eventually.WaitTimeout
            ),
            "dockerd does not stop."
        );
    }

    public void Thaw() => Signal(HostProcesses.Continue);

    /// <summary>Runs the docker CLI against this engine.</summary>
    /// <exception cref="TimeoutException">
    /// The engine hangs; the message shows where. Later commands fail immediately with the same message.
    /// </exception>
    public async Task<string> RunDockerAsync(CancellationToken ct, params string[] command)
    {
        if (_hang is { } known && known.Process == _process)
            throw new TimeoutException(known.Message);
        try
        {
            return await HostTool.RunAsync(ct, ["docker", "-H", $"unix://{SocketPath}", .. command]);
        }
        catch (TimeoutException ex) when (!HasExited)
        {
            _hang = (_process, $"{ex.Message} Where dockerd waits for a lock:\n{await WaitingForLocksAsync(ct)}");
            throw new TimeoutException(_hang.Value.Message, ex);
        }
    }

    /// <returns>Counts the engine's goroutines that wait for a lock, by function.</returns>
    private async Task<string> WaitingForLocksAsync(CancellationToken ct)
    {
        const int DumpStacks = 10;
        Signal(DumpStacks);
        await Eventually.HoldsAsync(
            async token =>
                (await File.ReadAllTextAsync(LogPath, token)).Contains(
                    "goroutine stacks written",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            () => Task.FromResult("dockerd has written its stacks"),
            ct
        );
        var waiting =
            from file in Directory.EnumerateFiles(ExecRoot, "goroutine-stacks-*.log")
            from goroutine in File.ReadAllText(file).Split("\n\n")
            where
                goroutine.Contains("Mutex).Lock", StringComparison.Ordinal)
                || goroutine.Contains("Mutex).RLock", StringComparison.Ordinal)
            let calls = goroutine
                .Split('\n')
                .Where(line =>
                    line.StartsWith("github.com/", StringComparison.Ordinal)
                    && line.Contains('(', StringComparison.Ordinal)
                )
            select string.Join(" < ", calls.Take(3).Select(call => call[..call.LastIndexOf('(')].Split('/')[^1]));
        return string.Join('\n', waiting.CountBy(calls => calls).Select(same => $"{same.Value} in {same.Key}"));
    }

    /// <returns>
    /// The ids of all containers that run, whether the engine answers or not. Requires a host namespace.
    /// </returns>
    public IReadOnlyList<string> GetRunningIds() =>
        [.. HostProcesses.Under(Host.Name).Select(p => p.Container).Distinct()];

    /// <returns>Returns the running containers that belong to a cluster.</returns>
    public IReadOnlyList<ClusterContainer> Running() => [.. GetRunningIds().Select(Known).OfType<ClusterContainer>()];

    public async ValueTask DisposeAsync()
    {
        using var timeoutCts = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        if (_host is null)
            await StopAsync(timeoutCts.Token);
        else
            await KillAsync(timeoutCts.Token);
        _process?.Dispose();
        Engine.Dispose();
        foreach (
            var mount in (await File.ReadAllLinesAsync("/proc/mounts", timeoutCts.Token))
                .Select(l => l.Split(' ')[1])
                .Where(m => m.StartsWith(_folder.FullName, StringComparison.Ordinal))
                .OrderDescending()
        )
            await HostTool.RunAsync(timeoutCts.Token, "umount", "-l", mount);
        if (_host is null)
            await HostTool.TryRunAsync(timeoutCts.Token, "ip", "link", "del", _bridge);
        else
            RemoveCgroups(_host.Name);
        _folder.Delete(recursive: true);
    }

    private ClusterContainer? Known(string id)
    {
        // Cache the result: a container's labels never change, and samplers call this five times a second.
        if (
            !_known.TryGetValue(id, out var container)
            && ClusterContainer.FromFile(id, Path.Combine(_dataRoot, "containers", id, "config.v2.json")) is { } read
        )
            container = _known[id] = read;
        return container;
    }

    private static void RemoveCgroups(string name)
    {
        // Cgroup v1 has one hierarchy per controller; v2 has only one.
        var roots = Directory
            .GetDirectories("/sys/fs/cgroup")
            .Append("/sys/fs/cgroup")
            .Select(hierarchy => Path.Combine(hierarchy, name))
            .Where(Directory.Exists);
        foreach (
            var cgroup in roots
                .SelectMany(root => Directory.GetDirectories(root, "*", SearchOption.AllDirectories).Append(root))
                .OrderByDescending(c => c.Length)
        )
        {
            if (Directory.Exists(cgroup))
                Directory.Delete(cgroup);
        }
    }

    private async Task MakeBridgeAsync(CancellationToken ct)
    {
        var address = string.Create(
            CultureInfo.InvariantCulture,
            $"172.29.{RandomNumberGenerator.GetInt32(256)}.{16 * RandomNumberGenerator.GetInt32(16) + 1}/28"
        );
        await HostTool.RunAsync(ct, "ip", "link", "add", _bridge, "type", "bridge");
        await HostTool.RunAsync(ct, "ip", "address", "add", address, "dev", _bridge);
        await HostTool.RunAsync(ct, "ip", "link", "set", _bridge, "up");
    }

    private string[] Enter() =>
        _host is null
            ? []
            : [.. _host.Enter, "unshare", "--mount", "--propagation", "slave", "sh", "-c", StartScript, "sh"];

    private string[] Flags() =>
        [
            "--data-root",
            _dataRoot,
            "--exec-root",
            ExecRoot,
            "--pidfile",
            PidPath,
            "-H",
            $"unix://{SocketPath}",
            .. File.Exists(ConfigPath) ? (string[])["--config-file", ConfigPath] : [],
            .. _host is null
                ? (string[])
                    [
                        "--bridge",
                        _bridge,
                        "--iptables=false",
                        "--ip6tables=false",
                        "--ip-forward=false",
                        "--ip-masq=false",
                    ]
                : ["--cgroup-parent", $"/{_host.Name}", "--exec-opt", "native.cgroupdriver=cgroupfs"],
        ];

    private void Signal(int signal) =>
        HostProcesses.Signal(signal, _process is { HasExited: false } process ? [process.Id] : []);

    private async Task<bool> AnswersAsync(CancellationToken ct)
    {
        if (_process is not { HasExited: false })
            Assert.Fail($"dockerd ended where it should answer.\n{await File.ReadAllTextAsync(LogPath, ct)}");
        try
        {
            await Engine.PingAsync(ct);
            return true;
        }
        catch (EngineException)
        {
            return false;
        }
    }
}
