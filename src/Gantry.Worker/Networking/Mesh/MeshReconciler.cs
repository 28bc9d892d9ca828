using System.Net;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Threading;
using Gantry.Wire;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// Keeps this node connected with the others as the manager assigned it. Changes by other processes are repaired. A
/// single node needs no mesh, and gets no interface.
/// </summary>
/// <param name="networks">The networks of this node.</param>
/// <param name="created">Returns a task that completes when this node gets another network.</param>
/// <param name="onJoined">Called when the plan is in the kernel, and with null when it no longer is.</param>
internal sealed partial class MeshReconciler(
    NodeId self,
    IMeshInterface link,
    Func<IReadOnlyList<AssignedNetwork>> networks,
    Func<Task> created,
    Action<AppliedMeshConfig?> onJoined,
    TimeProvider time,
    ILogger<MeshReconciler> log
) : BackgroundService
{
    private static readonly TimeSpan RepairInterval = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private readonly ChangeSignal _changed = new();
    private readonly ChangeSignal _settled = new();
    private readonly SilentPeerDetector _peers = new();
    private readonly MeshPeerSampler _sampler = new();
    private readonly SuspectedPeerTracker _suspects = new(link, time);
    private readonly MeshMtuSearch _mtu = new(link, time);
    private volatile AssignedMesh? _assigned;
    private (AssignedMesh Mesh, Func<string, bool> HasMoved)? _restored;
    private AssignedMesh? _applied;
    private IReadOnlyList<string> _foreign = [];
    private volatile AppliedMeshConfig? _appliedMesh;
    private volatile string? _problem;
    private bool _hasStayedOut;

    /// <summary>Null while there are no other nodes, or none can be reached.</summary>
    public AppliedMeshConfig? Link => _appliedMesh;

    /// <summary>Why other nodes cannot be reached; null if they can, or there are none.</summary>
    public string? Problem => _problem;

    /// <summary>When the mesh was last repaired after another process had changed it, or null if never.</summary>
    public DateTimeOffset? RepairedAt { get; private set; }

    /// <summary>The last mesh that a manager assigned, also before this process started; null if there is none.</summary>
    public AssignedMesh? Assigned => _assigned;

    /// <summary>Starts with the nodes that the previous process knew.</summary>
    /// <param name="firstId">Stands for this node in a mesh from before it joined again.</param>
    /// <param name="hasMoved">Gets the saved address of this node, and returns whether the machine is elsewhere now.</param>
    public void Restore(AssignedMesh mesh, NodeId firstId, Func<string, bool> hasMoved)
    {
        _assigned = mesh with
        {
            Nodes = [.. mesh.Nodes.Select(node => node.Id == firstId ? node with { Id = self } : node)],
        };
        _restored = (_assigned, hasMoved);
    }

    /// <summary>
    /// Returns when the kernel has the connections, or cannot have them soon: packet rules that follow then reach all
    /// nodes at once.
    /// </summary>
    /// <param name="mesh">The new mesh, or null if it is unchanged.</param>
    public async Task FollowAsync(AssignedMesh? mesh, CancellationToken ct)
    {
        if (mesh is null)
            return;
        var settled = _settled.Next;
        _assigned = mesh;
        _changed.Raise();
        await Task.WhenAny(settled, Task.Delay(MaxWait, time, ct));
    }

    /// <summary>Returns the container addresses that the mesh reaches, or all if it reaches none.</summary>
    public IReadOnlyList<string> PreferReachable(IReadOnlyList<string> addresses) =>
        (Link, Problem, Assigned) switch
        {
            ({ } applied, _, _) => applied.PreferResponding(addresses, ParseBackend),
            (null, not null, { } mesh) => AppliedMeshConfig.Avoid(
                mesh.Nodes.Where(node => node.Id != self),
                addresses,
                ParseBackend
            ),
            _ => addresses,
        };

    /// <summary>Measures the connection to each other node.</summary>
    public async Task<IReadOnlyList<MeshPeer>> ReadPeersAsync(CancellationToken ct) =>
        _appliedMesh is { } mesh ? await _mtu.ProbeAsync(mesh, await link.ReadPeersAsync(mesh, ct), ct) : [];

    /// <summary>Pings other nodes, and avoids those that do not answer. Takes up to a second.</summary>
    /// <param name="isCutOff">If false, no node is suspected: a manager withdraws the containers of a dead one.</param>
    public async Task SuspectPeersAsync(bool isCutOff, CancellationToken ct)
    {
        if (await _suspects.CheckAsync(isCutOff && _appliedMesh is { } mesh ? mesh.Plan.Others : [], ct))
            _changed.Raise();
    }

    /// <summary>Asks the nodes that have answered their last ping which of this node's volumes are stale. Takes up to a second.</summary>
    public async Task<IReadOnlyList<StaleVolume>> AskForStaleVolumesAsync(CancellationToken ct)
    {
        var answers = await Task.WhenAll(_suspects.Answered.Select(peer => link.AskForStaleVolumesAsync(peer, ct)));
        return [.. answers.SelectMany(volumes => volumes).Distinct()];
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Pings to a silent node take seconds, and must not delay a change of the mesh.
        using var running = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
        Task[] loops = [ReconcileAsync(running.Token), WatchPeersAsync(running.Token)];
        await Task.WhenAny(loops);
        await running.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await link.ServeStaleVolumesAsync(config: null);
        await Task.WhenAll(loops);
    }

    private async Task WatchPeersAsync(CancellationToken ct)
    {
        while (true)
        {
            await Task.Delay(SilentPeerDetector.Interval, time, ct);
            try
            {
                // Without WireGuard there are no counters, and a ping alone proves nothing.
                if (_appliedMesh is { Plan.IsEncrypted: true } mesh)
                    await CheckPeersAsync(mesh, ct);
                else
                    _peers.Record([]);
            }
            catch (NetworkingException)
            {
                // The interface is gone, which the other loop repairs or reports.
            }
        }
    }

    private async Task CheckPeersAsync(AppliedMeshConfig mesh, CancellationToken ct)
    {
        var peers = await link.ReadPeersAsync(mesh, ct);
        var probed = await _mtu.ProbeAsync(mesh, _sampler.Select(peers), ct);

        // If none answers, the fault may be here, and the manager must soon know whether it affects most nodes.
        if (probed.All(peer => peer.RoundTripMilliseconds is null))
            probed =
            [
                .. probed,
                .. await _mtu.ProbeAsync(mesh, peers.ExceptBy(probed.Select(peer => peer.Node), peer => peer.Node), ct),
            ];
        _sampler.Record(probed);
        _peers.Record([.. probed.OrderBy(peer => peer.Node, StringComparer.Ordinal)]);
        if (await _mtu.AdjustAsync(mesh, [.. probed.UnionBy(peers, peer => peer.Node)], ct) is { } mtu)
            LogMtuChanged(mtu);
    }

    private async Task ReconcileAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var (change, network) = (_changed.Next, created());
            if (_assigned is { } mesh)
            {
                if (MayBeClone(mesh))
                    StayOut();
                else
                    await ApplyAsync(mesh, stoppingToken);
                _settled.Raise();
                await link.ServeStaleVolumesAsync(_appliedMesh?.Plan);
            }

            await Task.WhenAny(change, network, Task.Delay(RepairInterval, time, stoppingToken));
        }
    }

    // WireGuard sends a node's traffic to whichever machine last used its key. So a machine with another address than the
    // saved one waits until a manager has accepted it.
    private bool MayBeClone(AssignedMesh mesh) =>
        _restored is var (restored, hasMoved)
        && ReferenceEquals(mesh, restored)
        && mesh.Nodes.Any(node => node.Id == self && hasMoved(node.Address));

    private void StayOut()
    {
        if (_hasStayedOut)
            return;
        _hasStayedOut = true;
        LogOtherAddress();
        onJoined(null);
    }

    private async Task ApplyAsync(AssignedMesh mesh, CancellationToken ct)
    {
        try
        {
            var foreign = await ConfigureSharedSubnetsAsync(mesh, ct);
            var isRepair = mesh == _applied && foreign.SequenceEqual(_foreign);
            var desired =
                isRepair ? _appliedMesh
                : MeshConfig.Create(mesh, self, foreign) is { } config
                    ? new AppliedMeshConfig(config, await link.ResolveNameAsync(config, ct))
                : null;
            if (desired is null)
                await link.RemoveAsync(ct);
            else if (await link.ApplyAsync(desired.Plan, ct) && isRepair)
                RecordRepair();
            onJoined(
                _appliedMesh = desired is null
                    ? null
                    : desired with
                    {
                        SilentPeers = _peers.Silent,
                        SuspectedPeers = _suspects.Suspected,
                    }
            );
            (_applied, _foreign, _problem) = (mesh, foreign, null);
        }
        catch (NetworkingException ex)
        {
            // One check that fails may be a tool that timed out on a busy machine, whose connections are fine.
            if (_problem is not null || mesh != _applied)
            {
                onJoined(_appliedMesh = null);
                _applied = null;
            }

            if (_problem != ex.Message)
                LogFailed(ex.Message);
            _problem = ex.Message;
        }
    }

    // A host name is not behind the mesh.
    private static IPAddress ParseBackend(string address) =>
        IPAddress.TryParse(address, out var ip) ? ip : IPAddress.None;

    private void RecordRepair()
    {
        RepairedAt = time.GetUtcNow();
        LogRepaired();
    }

    /// <summary>Lets containers reach others of their own subnet that run on other nodes.</summary>
    /// <returns>Ranges of this machine that are not Gantry's, if it matters.</returns>
    private async Task<IReadOnlyList<string>> ConfigureSharedSubnetsAsync(AssignedMesh mesh, CancellationToken ct)
    {
        if (mesh.Nodes.All(n => n.Blocks.Count == 0))
            return [];
        var shared = networks().Where(n => n.Spec.HasOneSubnet).Select(n => n.Subnet).ToHashSet();
        return await link.ShareSubnetsAsync(shared, ct);
    }

    [LoggerMessage(LogLevel.Warning, "Restored the mesh network configuration that another program had changed")]
    private partial void LogRepaired();

    [LoggerMessage(LogLevel.Information, "Set the MTU of the mesh to {Bytes} bytes after probing the other nodes")]
    private partial void LogMtuChanged(int bytes);

    [LoggerMessage(
        LogLevel.Warning,
        "This machine's address has changed. It joins the mesh when a manager has accepted it"
    )]
    private partial void LogOtherAddress();

    [LoggerMessage(LogLevel.Error, "Could not connect to other nodes: {Reason}")]
    private partial void LogFailed(string reason);
}
