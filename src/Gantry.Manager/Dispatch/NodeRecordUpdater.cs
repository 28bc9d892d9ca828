using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>Keeps node records in line with what their workers report.</summary>
internal sealed class NodeRecordUpdater(StateStore store, TimeProvider time)
{
    /// <summary>
    /// Usage is stored only when it has changed by this share of the machine's capacity: momentary values stay out of
    /// the store.
    /// </summary>
    private const double NotableShare = 0.1;

    /// <summary>
    /// The usage of a full disk is stored when it has changed by this share, because users are shown how full it is.
    /// </summary>
    private const double NotableDiskShare = 0.01;

    /// <summary>A disk counts as full for that purpose from this share on, which is below the limits of conditions.</summary>
    private const double WatchedDiskShare = 0.75;

    /// <summary>Longer than a handshake of WireGuard and the next check of the peers.</summary>
    private static readonly TimeSpan MeshRecoveryTime = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Registers the server's own node before its worker connects, so that a new server never reports an empty list of
    /// nodes. A restored store may still have the node of an earlier data folder: it becomes an ordinary one, which can
    /// be removed.
    /// </summary>
    public async Task AdmitOwnAsync(NodeId id, string hostname, string address, CancellationToken ct) =>
        await store.UpdateAsync(
            tx =>
            {
                var settings = tx.State.Settings;
                if (
                    !tx.State.Nodes.Any()
                    && NodeSubnetCalculator.FindNodeIndex(settings.AddressPool, address) is not null
                )
                    tx.Put(settings with { AddressPool = ClusterSettings.AlternativeAddressPool });
                foreach (var earlier in tx.State.Nodes.Where(n => n.IsManager && n.Id != id).ToList())
                    tx.Put(earlier with { IsManager = false });
                tx.Put((tx.State.Find(id) ?? CreateNode(tx.State, id, hostname, address)) with { IsManager = true });
            },
            ct
        );

    /// <exception cref="WorkerConnectionException">
    /// The node was removed while its worker connected: it must join again.
    /// </exception>
    public async Task<Node> RegisterAsync(WorkerHello hello, CancellationToken ct)
    {
        // Workers must keep their sessions during an outage of the store, or they would count as lost after it.
        if (
            store.Outage is not null
            && store.Begin() is var trial
            && Register(trial, hello with { Process = trial.State.Find(hello.NodeId)?.WorkerProcess }) is var node
            && trial.IsEmpty
        )
            return node;
        return await store.UpdateAsync(tx => Register(tx, hello), ct);
    }

    private Node Register(Transaction tx, WorkerHello hello)
    {
        var now = time.GetUtcNow();

        // Every node is registered before its worker connects: a new record would have no key, like the
        // server's own.
        var node = tx.State.Find(hello.NodeId)
            ?? throw new WorkerConnectionException(
                $"Node {hello.NodeId} was removed from the cluster. To add the machine again, join with a new token (gantry node token create)."
            )
            {
                IsRefused = true,
                IsOnRecord = true,
            };
        var next = WithProperties(node, hello.Facts, hello.ForeignRanges) with
        {
            Address = hello.Address,
            Mesh = hello.Mesh,
            HasNoWorker = false,
            Version = hello.Version,
            WorkerProcess = hello.Process,
        };
        if (node.State is NodeState.Unknown or NodeState.Incompatible)
        {
            next = next with { State = NodeState.Ready, StateSince = now, Problem = null };
            tx.AddEvent(new ClusterEvent(now, EventType.NodeReady, $"Node {next.Name} is ready.") { NodeId = next.Id });
        }

        tx.Put(next);
        return next;
    }

    /// <summary>Shows on the node that its worker's protocol version is not supported.</summary>
    public async Task RecordUnsupportedVersionAsync(WorkerHello hello, CancellationToken ct) =>
        await store.UpdateAsync(
            tx =>
            {
                if (tx.State.Find(hello.NodeId) is not { } node)
                    return;
                var problem =
                    $"its worker supports protocol versions {hello.MinVersion} to {hello.MaxVersion}, which this manager does not support: install the manager's version of Gantry on the node and restart 'gantry worker'";
                if (node.State != NodeState.Incompatible)
                    tx.AddEvent(
                        new ClusterEvent(
                            time.GetUtcNow(),
                            EventType.NodeRefused,
                            $"Node {node.Name} cannot be used: {problem}."
                        )
                        {
                            NodeId = node.Id,
                        }
                    );
                tx.Put(
                    node with
                    {
                        State = NodeState.Incompatible,
                        StateSince = node.State == NodeState.Incompatible ? node.StateSince : time.GetUtcNow(),
                        Problem = problem,
                    }
                );
            },
            ct
        );

    public async Task ApplyReportAsync(NodeReport report, CancellationToken ct)
    {
        // Every ten seconds, a node repeats what it reported before.
        if (
            report is { Images: null, Inventory: null }
            && store.Current.Find(report.NodeId) is { } existing
            && ApplyReport(existing, report) == existing
            && DeriveState(existing, report) == existing.State
        )
            return;
        await store.UpdateAsync(
            tx =>
            {
                if (tx.State.Find(report.NodeId) is not { } node)
                    return;
                var next = WithState(tx, node, ApplyReport(node, report), DeriveState(node, report));
                next = WithInventory(next, report.Inventory, tx.State.Settings);
                AddEvents(tx, node, next.HeldPorts);
                if (next.RulesRepairedAt != node.RulesRepairedAt)
                    tx.AddEvent(
                        new ClusterEvent(
                            time.GetUtcNow(),
                            EventType.NodeRulesRepaired,
                            $"Node {node.Name} restored firewall rules or mesh settings of Gantry that another program had changed."
                        )
                        {
                            NodeId = node.Id,
                        }
                    );
                AddIngressEvent(tx, node, next.FindProblem(NodeProblemType.IngressBlocked)?.Message);
                if (next != node)
                    tx.Put(next);
                if (
                    report.Images is { } images
                    && !(
                        tx.State.FindImageInventory(node.Id) is { } listed
                        && JsonWithoutDefaults.AreEqual(listed.Images, images)
                    )
                )
                {
                    var inventory = new ImageInventory(node.Id, images);
                    tx.Put(inventory);
                    RevisionImageUpdater.Apply(tx, inventory);
                }
            },
            ct
        );
    }

    private Node ApplyReport(Node node, NodeReport report) =>
        WithUsage(WithProperties(node, report.Facts, report.ForeignRanges), report.Usage) with
        {
            EngineProblem = report.EngineProblem,
            HasUnseenTasks = report.EngineProblem is not null && report.Facts == ReportedNodeProperties.Unknown,
            RefusedRanges = MergeList(node.RefusedRanges, report.RefusedRanges),
            ForeignVolumes = MergeList(node.ForeignVolumes, report.ForeignVolumes),
            MadeNetworks = MergeSpecs(node.MadeNetworks, report.MadeNetworks),
            MadeVolumes = MergeSpecs(node.MadeVolumes, report.MadeVolumes),
            VolumeCopies = MergeSpecs(node.VolumeCopies, report.VolumeCopies) ?? [],
            RulesRepairedAt = report.RulesRepairedAt ?? node.RulesRepairedAt,
            HeldPorts =
                report.HeldPorts is { } conflicts && !conflicts.SequenceEqual(node.HeldPorts)
                    ? conflicts
                    : node.HeldPorts,
            PortsHeldSince = KeepSince((report.HeldPorts ?? node.HeldPorts).Count > 0, node.PortsHeldSince),
            Problems = MergeProblems(node, report),
            SilentPeers = FindSilentPeers(node, report),
        };

    private IReadOnlyList<NodeProblem> MergeProblems(Node node, NodeReport report)
    {
        var problems = report
            .Problems.DistinctBy(problem => problem.Type)
            .Select(problem => problem with { Since = node.FindProblem(problem.Type)?.Since ?? time.GetUtcNow() });
        return MergeList(node.Problems, [.. problems]);
    }

    // A node that is away, or has only just returned, is silent for that reason.
    private IReadOnlyList<string>? FindSilentPeers(Node node, NodeReport report)
    {
        var settled = time.GetUtcNow() - MeshRecoveryTime;
        var silent = report
            .SilentPeers.Where(name =>
                node.StateSince < settled
                && store.Current.FindNode(name) is { State: NodeState.Ready } peer
                && peer.FindProblem(NodeProblemType.MeshDown) is null
                && peer.StateSince < settled
            )
            .ToList();
        return silent.Count == 0 ? null : MergeList(node.SilentPeers ?? [], silent);
    }

    private static Node WithInventory(Node node, NodeInventory? reported, ClusterSettings settings) =>
        reported is not null && settings.IsRestoring && !JsonWithoutDefaults.AreEqual([node.Inventory], [reported])
            ? node with
            {
                Inventory = reported,
            }
            : node;

    // The heartbeat monitor handles the return of unreachable nodes, because it tracks how long and how often they were
    // unreachable.
    private static NodeState DeriveState(Node node, NodeReport report) =>
        node.State is NodeState.Suspected or NodeState.Down ? node.State
        : report.EngineProblem is null ? NodeState.Ready
        : NodeState.EngineDown;

    private Node WithState(Transaction tx, Node before, Node node, NodeState state)
    {
        if (state == before.State)
            return node;

        var now = time.GetUtcNow();
        var text = node.EngineProblem is { } problem
            ? $"The engine of node {node.Name} does not respond: {problem}"
            : $"Node {node.Name} is ready.";
        tx.AddEvent(
            new ClusterEvent(now, state == NodeState.Ready ? EventType.NodeReady : EventType.NodeEngineDown, text)
            {
                NodeId = node.Id,
            }
        );
        return node with { State = state, StateSince = now, Problem = node.EngineProblem };
    }

    private Node CreateNode(Snapshot state, NodeId id, string hostname, string address) =>
        new(
            id,
            state.FindFreeNodeName(hostname),
            NodeState.Unknown,
            NodeAvailability.Active,
            address,
            ReportedNodeProperties.Unknown,
            state.FindFreeNodeIndex(),
            time.GetUtcNow()
        );

    private void AddEvents(Transaction tx, Node node, IReadOnlyList<ConflictingPort> conflicts)
    {
        foreach (var port in conflicts.Except(node.HeldPorts))
            Add(port, EventType.ServicePortHeld, $"is not published: it is in use by {port.Holder}.");
        foreach (var port in node.HeldPorts.Where(p => !conflicts.Any(h => h with { Holder = p.Holder } == p)))
            Add(port, EventType.ServicePortReleased, $"is no longer in use by {port.Holder}.");

        void Add(ConflictingPort port, string type, string description) =>
            tx.AddEvent(
                new ClusterEvent(
                    time.GetUtcNow(),
                    type,
                    $"Port {port.Port}/{port.Protocol} of {port.Stack}_{port.Service} {description}"
                )
                {
                    Stack = port.Stack,
                    Service = port.Service,
                    NodeId = node.Id,
                }
            );
    }

    private void AddIngressEvent(Transaction tx, Node node, string? problem)
    {
        if (problem == node.FindProblem(NodeProblemType.IngressBlocked)?.Message)
            return;
        var (type, text) = problem is null
            ? (EventType.NodeIngressReady, "The ingress is listening again.")
            : (EventType.NodeIngressBlocked, problem);
        tx.AddEvent(new ClusterEvent(time.GetUtcNow(), type, $"Node {node.Name}: {text}") { NodeId = node.Id });
    }

    // A worker whose engine is down reports neither: the known values stay valid. Equal lists keep their identity,
    // because a record with a different list object counts as changed, and would be stored with every report.
    private static Node WithProperties(
        Node node,
        ReportedNodeProperties properties,
        IReadOnlyList<string>? foreignRanges
    ) =>
        node with
        {
            Facts =
                properties == ReportedNodeProperties.Unknown
                || properties == node.Facts
                || JsonWithoutDefaults.Write(properties) == JsonWithoutDefaults.Write(node.Facts)
                    ? node.Facts
                    : properties,
            ForeignRanges = MergeList(node.ForeignRanges, foreignRanges),
        };

    private static IReadOnlyList<T> MergeList<T>(IReadOnlyList<T> known, IReadOnlyList<T>? reported) =>
        reported?.ReuseIfEqual(known) ?? known;

    private static IReadOnlyList<T>? MergeSpecs<T>(IReadOnlyList<T>? known, IReadOnlyList<T>? reported) =>
        reported is null || (known is not null && JsonWithoutDefaults.AreEqual(known, reported)) ? known : reported;

    private DateTimeOffset? KeepSince(bool holds, DateTimeOffset? since) => holds ? since ?? time.GetUtcNow() : null;

    private Node WithUsage(Node node, NodeResourceUsage usage)
    {
        var before = NodeDiskPressureDetector.GetShare(node);
        var after = NodeDiskPressureDetector.GetShare(node with { Usage = usage });
        var isDiskFull = NodeDiskPressureDetector.IsFull(node.IsDiskFull, after);
        var isMore = Math.Max(before, after) > WatchedDiskShare && Math.Abs(after - before) >= NotableDiskShare;
        if (isDiskFull != node.IsDiskFull || isMore || IsNotable(node, usage))
            node = node with { IsDiskFull = isDiskFull, Usage = usage };
        return node with
        {
            DiskFillingSince = KeepSince(NodeDiskPressureDetector.IsFilling(node), node.DiskFillingSince),
        };
    }

    private static bool IsNotable(Node node, NodeResourceUsage usage) =>
        Math.Abs(usage.CpuShare - node.Usage.CpuShare) >= NotableShare
        || Math.Abs(usage.MemoryUsedBytes - node.Usage.MemoryUsedBytes)
            >= NotableShare * Math.Max(1, node.Facts.MemoryBytes);
}
