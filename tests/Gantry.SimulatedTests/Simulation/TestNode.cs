using System.Collections.Concurrent;
using System.Net;
using Gantry.Backup.Archive;
using Gantry.Backup.Recovery;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Nodes;
using Gantry.Nodes.Platform;
using Gantry.Nodes.Roles;
using Gantry.Nodes.Settings;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.Testing;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;
using Gantry.Worker.Provisioning;
using Gantry.Worker.Tasks;
using Gantry.Worker.Upgrades;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>A machine of a <see cref="TestCluster"/>, on which the product's <see cref="NodeRunner"/> runs.</summary>
internal sealed class TestNode : IAsyncDisposable
{
    private static readonly Dictionary<string, string> ProcFiles = new()
    {
        ["stat"] = "cpu 0 0 0 1 0\ncpu0 0 0 0 1 0\n",
        ["meminfo"] = "MemTotal: 8388608 kB\nMemAvailable: 8388608 kB\n",
        ["loadavg"] = "0.00",
        ["diskstats"] = "",
        ["self/mountinfo"] = "",
        ["net/dev"] = "",
        ["net/route"] = "",
    };

    private readonly TestCluster _cluster;
    private readonly string _root;
    private readonly IdGenerator _ids;
    private SimulatedProcess? _process;
    private NodeRunner? _runner;

    /// <summary>Null while the machine is off.</summary>
    private SimulatedHostNetwork? _kernel;

    /// <summary>What the next process finds in the data directory; null for what is there.</summary>
    private FolderSnapshot? _disk;

    private Ext4Disk? _smallDisk;

    /// <summary>Cancelled while the disk is full.</summary>
    private CancellationTokenSource _diskSpace = new();

    public TestNode(TestCluster cluster, string name, string address, string root)
    {
        (_cluster, _root, _ids) = (cluster, root, IdGenerator.CreateSeeded(cluster.FirstSeed + cluster.Nodes.Count));
        Directory.CreateDirectory($"{root}/proc/net");
        Directory.CreateDirectory($"{root}/proc/self");
        foreach (var (file, text) in ProcFiles)
            File.WriteAllText($"{root}/proc/{file}", text);
        Clock = new MachineClock(cluster.Time.Clock);
        Engine = new SimulatedEngine(Clock, name)
        {
            VolumesFolder = $"{root}/volumes",
            OnStartOrEnd = details => cluster.Record(new TestContainer(this, details)),
        };
        Settings = new ServerSettings(
            $"{root}/data",
            $"{root}/gantry.sock",
            new EngineAddress($"{root}/docker.sock"),
            ApiListen: new(IPAddress.Any, 4000),
            TelemetryListen: new(IPAddress.Loopback, 4002),
            address,
            name,
            DnsListen: null,
            MeshPort: 51820
        )
        {
            // Reboots, NFS and K3s are not simulated: they would change the machine that runs the tests.
            Provisioning = new ProvisioningSettings($"{root}/data") { RefusesOperations = true },
        };
    }

    /// <summary>The options of the next start.</summary>
    public ServerSettings Settings { get; set; }

    /// <summary>Whether it runs <c>gantry server --join</c> instead of <c>gantry worker</c>.</summary>
    public bool JoinsAsManager { get; set; }

    /// <summary>Whether its next process runs from the file that an upgrade tries.</summary>
    public bool IsOnTrial { get; set; }

    public string Name => Settings.Name;

    public string Address => Settings.Advertise;

    /// <summary>What the machine has from its next boot on, if that is not the address that it advertises.</summary>
    public string? InterfaceAddress { get; set; }

    public MachineClock Clock { get; }

    public SimulatedEngine Engine { get; }

    public SimulatedHostNetwork Kernel => _kernel ?? throw new InvalidOperationException($"{Name} is off.");

    /// <summary>The messages that Gantry has logged on this machine, in all its runs.</summary>
    public ConcurrentQueue<string> Log { get; } = [];

    public bool IsRunning => _process is { IsRunning: true };

    /// <inheritdoc cref="NodeRunner.State"/>
    public Snapshot? State => IsRunning ? _runner?.State : null;

    public bool IsDiskFull => _diskSpace.IsCancellationRequested;

    public bool IsRunningManager => IsRunning && File.Exists(Settings.SocketPath);

    /// <summary>Powers the machine on if it is off, starts Gantry, and waits until it serves.</summary>
    /// <param name="backup">As with <c>--restore</c>.</param>
    /// <exception cref="NodeException">Gantry has refused to start.</exception>
    public async Task StartAsync(
        ClusterArchive? backup = null,
        RecoveryKey? key = null,
        bool asCopy = false,
        bool recoversData = false
    )
    {
        await WaitForExitAsync();
        RestoreDataDirectory();
        var transport = _cluster.Network.Transports[Address] = new SimulatedTransport(_cluster.Network, Address, Clock);
        var paths = new BinaryPaths($"{_root}/gantry");
        var binary = IsOnTrial ? paths.Trial : paths.Installed;
        var process = _process = new SimulatedProcess(transport, binary, Clock, (level, message, ex) =>
        {
            Log.Enqueue(message);
            _cluster.Log(Name, level, message, ex);
        });
        var platform = new NodePlatform
        {
            Engine = Engine,
            Network = _kernel ??= Boot(),
            Transport = transport,
            Etcd = new SimulatedEtcdProgram(_cluster.Etcd, transport, () => _diskSpace.Token),
            Process = process,
            Time = Clock,
            Logs = process,
            Root = _root,
            Ids = _ids,
        };
        var command = Settings.Join is null || JoinsAsManager ? NodeRole.Manager : NodeRole.Worker;
        var source = backup is null ? null : new RestoreSource(backup) { RecoversData = recoversData };
        _runner = new NodeRunner(command, Settings, platform)
        {
            Backup = asCopy ? source?.AsCopy() : source,
            RecoveryKey = key,
        };
        process.Start(_runner);
        await _cluster.AdvanceUntilAsync(() => process.IsReady || process.Exit.IsCompleted);
        if (process.Exit.IsCompleted)
            await WaitForExitAsync();
    }

    /// <summary>Stops Gantry as SIGTERM does. Containers and packet rules stay.</summary>
    public Task StopAsync()
    {
        _process?.Terminate();
        return WaitForExitAsync();
    }

    /// <summary>Ends Gantry as SIGKILL does: it says and saves nothing more. Containers and packet rules stay.</summary>
    public void Kill()
    {
        if (_process is not { IsRunning: true })
            return;
        _disk = CopyDataDirectory();
        _process.Kill();
    }

    /// <summary>Containers and packet rules are lost, and connections are not closed. All written files survive.</summary>
    public void PowerOff()
    {
        Disconnect();
        Kill();
        Engine.GoDown(withContainers: true);
        _kernel = null;
    }

    /// <summary>Cuts the links to all other machines.</summary>
    public void Disconnect() => _cluster.Network.SetPlugged(Address, false);

    public void Reconnect() => _cluster.Network.SetPlugged(Address, true);

    /// <summary>Cuts only the link to this other machine.</summary>
    public void Disconnect(TestNode other) => _cluster.Network.SetLink(Address, other.Address, isUp: false);

    public void Reconnect(TestNode other) => _cluster.Network.SetLink(Address, other.Address, isUp: true);

    /// <param name="keepsContainers">As with the engine's <c>live-restore</c>.</param>
    public async Task RestartEngineAsync(bool keepsContainers = false)
    {
        Engine.GoDown(withContainers: !keepsContainers);
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        Engine.ComeUp();
    }

    /// <summary>Restarts Gantry with its data directory on a disk that can fill up. The engine reports the same disk. It needs root.</summary>
    /// <inheritdoc cref="Ext4Disk.MountAsync" path="/param[@name='reservedPercent']"/>
    public async Task<Ext4Disk> MoveToSmallDiskAsync(int reservedPercent = 0)
    {
        _smallDisk = await Ext4Disk.MountAsync(mebibytes: 64, reservedPercent);
        Kill();
        Settings = Settings with { DataDirectory = $"{_smallDisk.Folder}/data" };
        Engine.Info = Engine.Info with { DockerRootDir = _smallDisk.Folder };
        await StartAsync();
        return _smallDisk;
    }

    /// <summary>Takes every block that is or becomes free, as a runaway log does. Volumes still have room.</summary>
    /// <param name="affectsEngine">Whether the engine can no longer pull, create or start anything.</param>
    public void FillDisk(bool affectsEngine)
    {
        if (affectsEngine)
            Engine.RunOutOfSpace();
        if (IsDiskFull)
            return;
        _diskSpace.Cancel();
        TakeFreeBlocks();
        _cluster.Stepped += TakeFreeBlocks;
    }

    public void FreeDisk()
    {
        if (!IsDiskFull)
            return;
        _cluster.Stepped -= TakeFreeBlocks;
        _smallDisk!.Free();
        Engine.Gate.Fault = _ => null;
        Interlocked.Exchange(ref _diskSpace, new()).Dispose();
    }

    /// <summary>Restarts a single manager with a change in its store that no request could make.</summary>
    public async Task DamageStoreAsync(Action<Transaction> change)
    {
        var ct = TestContext.Current.CancellationToken;
        await StopAsync();
        await using (
            var store = await StateStore.OpenAsync(
                new SqliteBackend(Settings.StorePath),
                Clock,
                NullLogger<StateStore>.Instance,
                ct
            )
        )
            await store.UpdateAsync(change, ct);
        await StartAsync();
    }

    public FolderSnapshot CopyDataDirectory() => _disk ?? new FolderSnapshot(Settings.DataDirectory);

    /// <summary>Kills Gantry if it runs. At its next start, it finds this copy.</summary>
    public void ReplaceDataDirectory(FolderSnapshot copy)
    {
        Kill();
        _disk = copy;
    }

    /// <summary>Returns where an absolute path of this machine is.</summary>
    public string GetPath(string path) => _root + path;

    /// <summary>Returns the path of a file in a volume of this machine.</summary>
    public string GetVolumePath(string volume, string file) => $"{Engine.VolumesFolder}/{volume}/_data/{file}";

    /// <summary>Returns where this machine's rules send the connections to a published port.</summary>
    /// <returns>An entry for each backend; null for one that does not run or cannot be reached from here.</returns>
    public List<TestContainer?> GetBackends(int port)
    {
        var reachable = _cluster
            .RunningContainers()
            .FindAll(container => _cluster.Network.CanReach(Address, container.Node.Address));
        return
        [
            .. from route in _kernel?.Rules.Routes ?? []
            where route.Port == port
            from backend in route.Backends
            select reachable.Find(container => container.HasAddress(backend.Address)),
        ];
    }

    public override string ToString() => Name;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        RemoveSecretFiles();
        _diskSpace.Dispose();
        if (_smallDisk is not null)
            await _smallDisk.DisposeAsync();
    }

    private void TakeFreeBlocks() => _smallDisk!.Fill();

    private void RestoreDataDirectory()
    {
        _smallDisk?.Free();
        Interlocked.Exchange(ref _disk, null)?.WriteTo(Settings.DataDirectory);
        if (IsDiskFull)
            TakeFreeBlocks();
    }

    private SimulatedHostNetwork Boot()
    {
        RemoveSecretFiles();
        Directory.Delete($"{_root}/run", recursive: true);
        Engine.ComeUp();
        Reconnect();
        return new SimulatedHostNetwork(_cluster.Network, Address, $"{_root}/proc")
        {
            InterfaceAddress = InterfaceAddress,
        };
    }

    // As root, a worker may have mounted a file system there.
    private void RemoveSecretFiles()
    {
        foreach (var folder in Directory.CreateDirectory($"{_root}/run/gantry/files").GetDirectories())
            TaskSecretFiles.RemoveFolder(folder.FullName);
    }

    private async Task WaitForExitAsync()
    {
        if (_process is not { Exit: var exit })
            return;
        await _cluster.AdvanceUntilAsync(() => exit.IsCompleted);
        _process.Dispose();
        _process = null;
        await exit;
    }
}
