using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>Everything assigned to one node, and what has changed since the last update sent to it. Pure.</summary>
internal sealed record NodeAssignments(
    IReadOnlyDictionary<TaskId, AssignedTask> Tasks,
    IReadOnlyList<AssignedNetwork> Networks,
    IReadOnlyList<AssignedPortRoute> Routes,
    IngressConfig Ingress,
    AssignmentSources Sources
)
{
    public IReadOnlyList<string> ImagesToKeep => Sources.Images.All;

    /// <summary>Null if the node was not given the newest names. See <see cref="NodeWorkloads.GetNamesMark"/>.</summary>
    private object? NamesMark { get; init; }

    /// <param name="before">The node's earlier assignments: unchanged routes are reused.</param>
    public static NodeAssignments Build(ClusterWideAssignments shared, NodeId node, NodeAssignments? before = null)
    {
        var sources = shared.GetSources(node);
        var networks = sources.Workload.Networks.Select(n =>
            n with
            {
                Services = shared.Names.GetEndpoints(n.Spec.Name),
            }
        );
        var routes = before?.Sources.PortsMark == sources.PortsMark ? before.Routes : shared.Ports.GetForNode(node);
        var ingress =
            before?.Sources.IngressMark == sources.IngressMark ? before.Ingress : shared.Ingress.GetForNode(node);
        return new NodeAssignments(sources.Workload.Tasks, [.. networks], routes, ingress, sources)
        {
            NamesMark = shared.Workloads.GetNamesMark(node),
        };
    }

    /// <summary>
    /// Quickly checks whether everything except DNS names is certainly unchanged. Called for a thousand nodes whenever
    /// one task changes.
    /// </summary>
    public bool IsUpToDate(ClusterWideAssignments shared, NodeId node) => Sources == shared.GetSources(node);

    public bool HasSameDnsNames(ClusterWideAssignments shared, NodeId node) =>
        NamesMark == shared.Workloads.GetNamesMark(node);

    /// <summary>
    /// Returns the same assignments with the DNS names last sent to the node. Initially that is none: a reconnecting
    /// worker remembers its names, and when all workers reconnect at once they must not all be sent everything.
    /// </summary>
    public NodeAssignments WithDnsNames(NodeAssignments? lastSent)
    {
        var known = GetKnownDnsNames(lastSent);
        return this with
        {
            NamesMark = null,
            Networks =
            [
                .. Networks.Select(n =>
                    lastSent is null || known.ContainsKey(n.Spec.Name)
                        ? n with
                        {
                            Services = known.GetValueOrDefault(n.Spec.Name),
                        }
                        : n
                ),
            ],
        };
    }

    /// <summary>
    /// How many addresses must be sent for changed networks that the node already knows; at least one for each such
    /// network.
    /// </summary>
    public int CountChangedAddresses(NodeAssignments? lastSent)
    {
        var known = GetKnownDnsNames(lastSent);
        return Networks
            .Where(n =>
                lastSent is null
                || (known.TryGetValue(n.Spec.Name, out var services) && !ReferenceEquals(services, n.Services))
            )
            .Sum(n =>
                Math.Max(
                    1,
                    (n.Services ?? []).Except(known.GetValueOrDefault(n.Spec.Name) ?? []).Sum(s => s.Replicas.Count)
                )
            );
    }

    private static Dictionary<string, IReadOnlyList<ServiceNetworkEndpoints>?> GetKnownDnsNames(
        NodeAssignments? lastSent
    ) => (lastSent?.Networks ?? []).ToDictionary(n => n.Spec.Name, n => n.Services, StringComparer.Ordinal);

    /// <summary>Returns all assignments, for the first message of a session.</summary>
    public Assignments ToFullUpdate(long term, long version) =>
        new(term, version, IsFull: true, [.. Tasks.Values], [])
        {
            Networks = Networks,
            Routes = Routes,
            Mesh = Sources.Mesh,
            Volumes = Sources.Workload.Volumes,
            VolumesToRemove = Sources.Workload.VolumesToRemove,
            ImagesToKeep = Sources.Images.All,
            SpareImages = Sources.Images.Spare,
            Ingress = Ingress,
            Managers = Sources.Managers,
            SecretsOnDisk = Sources.SecretsOnDisk,
        };

    /// <returns>Null when nothing has changed for the node.</returns>
    public Assignments? ToIncrementalUpdate(NodeAssignments lastSent, long term, long version)
    {
        var sent = lastSent.Sources;
        var changed = Tasks.Values.Where(task => IsNews(task, lastSent.Tasks.GetValueOrDefault(task.Id))).ToList();
        var removed = lastSent.Tasks.Keys.Where(id => !Tasks.ContainsKey(id)).Order().ToList();
        var nothing = new Assignments(term, version, IsFull: false, changed, removed);
        var next = nothing with
        {
            Networks = DiffNetworks(lastSent),
            Routes = GetIfChanged(Routes, lastSent.Routes),
            Mesh = ReferenceEquals(Sources.Mesh, sent.Mesh) ? null : Sources.Mesh,
            Volumes = GetIfChanged(Sources.Workload.Volumes, sent.Workload.Volumes),
            VolumesToRemove = GetIfChanged(Sources.Workload.VolumesToRemove, sent.Workload.VolumesToRemove),
            ImagesToKeep = GetIfChanged(Sources.Images.All, sent.Images.All),
            SpareImages = GetIfChanged(Sources.Images.Spare, sent.Images.Spare),
            Ingress = HasSameIngress(lastSent.Ingress) ? null : Ingress,
            Managers = Sources.Managers.IsSameAs(sent.Managers) ? null : Sources.Managers,
            SecretsOnDisk = Sources.SecretsOnDisk == sent.SecretsOnDisk ? null : Sources.SecretsOnDisk,
        };
        return changed.Count == 0 && removed.Count == 0 && next == nothing ? null : next;
    }

    // Every field counts, except those that only repeat what the worker has reported.
    private static bool IsNews(AssignedTask task, AssignedTask? sent)
    {
        if (ReferenceEquals(task, sent))
            return false;
        return sent is null
            || !AssignedTaskMapper.AreEqual(
                task,
                sent with
                {
                    Observed = task.Observed,
                    LocalRestarts = task.LocalRestarts,
                }
            );
    }

    /// <returns>Null when both are equal.</returns>
    private static IReadOnlyList<T>? GetIfChanged<T>(IReadOnlyList<T> current, IReadOnlyList<T> sent) =>
        ReferenceEquals(current, sent) || current.SequenceEqual(sent) ? null : current;

    private bool HasSameIngress(IngressConfig sent) =>
        GetIfChanged(Ingress.Services, sent.Services) is null && Ingress with { Services = sent.Services } == sent;

    /// <returns>Null when no network has changed; within a network, what the node already knows is left out.</returns>
    private List<AssignedNetwork>? DiffNetworks(NodeAssignments lastSent)
    {
        if (Networks.SequenceEqual(lastSent.Networks))
            return null;
        var known = lastSent.Networks.ToDictionary(n => n.Spec.Name, StringComparer.Ordinal);
        return [.. Networks.Select(n => known.TryGetValue(n.Spec.Name, out var before) ? n.DiffFrom(before) : n)];
    }
}
