using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;

namespace Gantry.Manager.State;

/// <summary>
/// The last reported resource usage of nodes and their tasks. Kept in memory only: it is reported every few seconds,
/// and until then a manager that has just started shows the values in the store.
/// </summary>
internal sealed class NodeResourceUsageCache
{
    private readonly ConcurrentDictionary<NodeId, NodeReport> _told = new();

    public ResourceUsageSeriesStore History { get; } = new();

    public void Put(NodeReport report) => _told[report.NodeId] = report;

    /// <returns>Null if the node has not reported since this manager started.</returns>
    public NodeReport? ReportedBy(NodeId node) => _told.GetValueOrDefault(node);

    /// <returns>The usage last reported by the node, or else the stored one.</returns>
    public NodeResourceUsage Of(Node node) => _told.TryGetValue(node.Id, out var told) ? told.Usage : node.Usage;

    /// <summary>What the node's ingress has answered since it started.</summary>
    public IReadOnlyList<ServiceIngressTraffic> IngressOn(NodeId node) => _told.TryGetValue(node, out var told) ? told.Ingress : [];

    public IReadOnlyList<TaskCgroupUsage> TasksOn(NodeId node) => _told.TryGetValue(node, out var told) ? told.Tasks : [];
}

/// <summary>
/// Decides when the disk of a node's engine is too full for another image. Tasks that run there stay, and tasks that
/// ran there may return. Pure.
/// </summary>
internal static class NodeDiskPressureDetector
{
    // ext4 reserves the last twentieth for root: from there on most containers cannot write. A worker removes unused
    // images from 85 % on, so a disk this full is full of something else.
    private const double FullShare = 0.95;

    /// <summary>
    /// A full disk counts as free again below this share. The gap is enough for an image, so that log rotation does not
    /// toggle the node's state.
    /// </summary>
    private const double FreeAgainShare = 0.9;

    /// <param name="wasFull">The previous result.</param>
    /// <returns>False when a value is unknown.</returns>
    public static bool IsFull(bool wasFull, long usedBytes, long bytes) =>
        usedBytes > 0 && bytes > 0 && Share(usedBytes, bytes) >= (wasFull ? FreeAgainShare : FullShare);

    /// <returns>What is wrong with the node, for people; null when nothing is.</returns>
    public static string? ProblemOf(Node node) => node is { Problem: null, IsDiskFull: true }
        ? $"disk {Share(node.Usage.DiskUsedBytes, node.Facts.DiskBytes) * 100:0} % full: it cannot pull new images"
        : node.Problem;

    private static double Share(long usedBytes, long bytes) => (double)usedBytes / bytes;
}

/// <summary>Finds published ports of a service that another process holds on nodes where the service runs. Pure.</summary>
internal static class ConflictingPortDetector
{
    /// <returns>For people, without a full stop; null when there is no conflict.</returns>
    public static string? ReasonOf(Snapshot state, Service service)
    {
        if (service.Spec.Ports.Count == 0 || service.IsStopped || service.IsRemoved)
            return null;
        var held = from task in state.TasksOf(service.Id)
                   where task.IsLive
                   let node = task.NodeId is { } id ? state.Find(id) : null
                   where node is not null
                   from port in node.HeldPorts
                   where port.Stack == service.Stack && port.Service == service.Name
                       && service.PublishedPorts.Any(p => p.Published == port.Port && p.Protocol == port.Protocol)
                   select $"port {port.Port}/{port.Protocol} of node {node.Name} is in use by {port.Holder}";
        return held.FirstOrDefault();
    }
}

/// <summary>
/// Tracks how often a node was lost. A flapping node waits longer for new tasks after each loss, so that they do not
/// have to move every time. Pure.
/// </summary>
internal static class NodeLossTracker
{
    /// <summary>The problem shown on a node that is silent at the same time as most others.</summary>
    public const string HeldBack = "unreachable, like most other nodes: no tasks are replaced";

    /// <summary>Losses further apart than this are treated as unrelated.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan FirstProbation = TimeSpan.FromSeconds(10);
    private const int MostDoublings = 5;
    private static readonly TimeSpan LongestProbation = FirstProbation * (1 << MostDoublings);

    /// <summary>Heartbeats are missing, but the node does not count as down yet.</summary>
    public static bool IsSilent(Node node) => node.State == NodeState.Suspected || node.Problem == HeldBack;

    /// <returns>The task's node, if it sends no news about the task; null when the task has ended.</returns>
    public static Node? UnheardOn(Snapshot state, ServiceTask task) =>
        task is { HasEnded: false, NodeId: { } id } && state.Find(id) is { } node && (IsSilent(node) || node.State is NodeState.Down or NodeState.EngineDown or NodeState.Incompatible)
            ? node
            : null;

    public static Node Down(Node node, DateTimeOffset now) => node with
    {
        State = NodeState.Down,
        StateSince = now,
        Problem = "unreachable: its tasks are replaced on other nodes",
        Losses = [.. Recent(node, now), now],
        SettledAt = null,
    };

    /// <param name="node">The node in its new state.</param>
    public static Node Returned(Node node, DateTimeOffset now)
    {
        var losses = Recent(node, now);
        if (losses.Count < 2)
            return node;
        var settles = now + (FirstProbation * (1 << Math.Min(losses.Count - 2, MostDoublings)));
        return node with { SettledAt = settles, Problem = $"became unreachable {losses.Count} times in {Remembered.TotalMinutes:0} minutes: no new tasks until {settles:HH:mm:ss} UTC" };
    }

    /// <summary>
    /// Whether a flapping node has now been stable for long enough. A time further in the future than possible was
    /// stored before the clock was set back, and is ignored.
    /// </summary>
    public static bool HasSettled(Node node, DateTimeOffset now) => node.SettledAt <= now || node.SettledAt > now + LongestProbation;

    private static List<DateTimeOffset> Recent(Node node, DateTimeOffset now) => [.. node.Losses.Where(l => now - l < Remembered && l <= now)];
}

/// <summary>Gives a new node a unique name and a unique part of the address pool.</summary>
internal static class NodeNameAndIndexAllocator
{
    extension(Snapshot state)
    {
        /// <summary>The hostname, with a number appended if the name is taken.</summary>
        public string FreeNodeName(string hostname)
        {
            var name = hostname;
            for (var number = 2; state.FindNode(name) is not null; number++)
                name = $"{hostname}-{number}";
            return name;
        }

        public int FreeNodeIndex()
        {
            var taken = state.Nodes.Select(n => n.Index).ToHashSet();
            return Enumerable.Range(0, int.MaxValue).First(i => !taken.Contains(i));
        }
    }
}
