using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>
/// A reference scheduler: for every slot look at every node, drop those that do not fit, sort the rest. Slow and plain
/// on purpose; it knows only constraints of the form <c>node.labels.x == y</c>.
/// </summary>
internal sealed class NaivePlacer(RandomCluster cluster)
{
    private readonly Dictionary<string, long> _cpuPlaced = [];
    private readonly Dictionary<TaskId, PlacedTask> _waitsFor = [];
    private readonly List<PlacedTask> _tasks = [.. cluster.Tasks];
    private readonly Dictionary<string, HashSet<string>> _homes = cluster.Volumes.ToDictionary(
        volume => volume.Name,
        volume => volume.Nodes.ToHashSet()
    );

    public IReadOnlyList<string?> Place(PlacementRequest request, out string? cursor)
    {
        var last = request.RoundRobinCursor;
        var names = new string?[request.Slots.Count];
        var order = request
            .Slots.Index()
            .OrderBy(slot => slot.Item.Only is not null || slot.Item.Preferred is not null ? 0 : 1)
            .ThenBy(slot => slot.Item.Slot);
        foreach (var (i, slot) in order)
        {
            var fitting = cluster.Nodes.Where(node => Fits(node, request, slot)).ToList();
            var node = FindPreferredNode(request, slot, fitting);
            if (node is null && slot.Only is null)
            {
                node = Best(fitting, request, slot, last);
                if (request.Strategy == SchedulingStrategy.RoundRobin)
                    last = node?.Name ?? last;
            }

            names[i] = node?.Name;
            if (node is not null)
                Take(node, request, slot);
        }

        cursor = last;
        return names;
    }

    /// <summary>
    /// The peak concurrent reservation. A replacement is never counted together with its predecessor.
    /// </summary>
    public ResourceAmount HeldOn(Node node) => HeldOn(node, []);

    public void Take(Node node, PlacementRequest request, PendingTask slot)
    {
        var before = HeldOn(node).CpuNanos;
        var leaving = slot.Replaces.FirstOrDefault(task =>
            task.Node == node.Id && _tasks.Exists(held => held.Id == task.Id)
        );
        _tasks.Add(
            new PlacedTask(slot.Task, request.Service, node.Id, request.Reservation)
            {
                HostPorts = request.HostPorts,
                Counted = request.Counted,
            }
        );
        if (leaving is not null)
            _waitsFor[slot.Task] = leaving;
        _cpuPlaced[node.Name] = _cpuPlaced.GetValueOrDefault(node.Name) + HeldOn(node).CpuNanos - before;
        foreach (var volume in request.Volumes)
            (_homes.TryGetValue(volume, out var homes) ? homes : _homes[volume] = []).Add(node.Name);
    }

    /// <summary>Like <see cref="HeldOn(Node)"/>, for discrete resources.</summary>
    public long CountedOn(Node node, DiscreteResource kind) => CountedOn(node, kind, []);

    private long CountedOn(Node node, DiscreteResource kind, List<PlacedTask> without)
    {
        var tasks = _tasks.FindAll(task => task.Node == node.Id && !without.Exists(gone => gone.Id == task.Id));
        return tasks.Sum(task =>
            _waitsFor.TryGetValue(task.Id, out var leaving) && tasks.Contains(leaving)
                ? CountHeld(task) - Math.Min(CountHeld(task), CountHeld(leaving))
                : CountHeld(task)
        );

        long CountHeld(PlacedTask task) =>
            task.Counted.Where(required => required.Kind == kind.Kind).Sum(required => GetAmount(required, node));
    }

    private static long GetAmount(DiscreteResource required, Node node) =>
        required.Count >= 0 ? required.Count : Math.Max(1, node.Facts.Gpus ?? 1);

    private static long GetCapacity(DiscreteResource required, Node node) =>
        required.Kind == "gpu" ? node.Facts.Gpus ?? long.MaxValue : node.Facts.GenericResources[required.Kind];

    private bool CountedFits(Node node, DiscreteResource required, PendingTask slot) =>
        CountedOn(node, required, [.. slot.Replaces.Where(task => task.Node == node.Id)]) + GetAmount(required, node)
        <= GetCapacity(required, node);

    private bool HasNeighbour(Node node, ResolvedServiceAffinity affinity) =>
        _tasks.Exists(task => task.Node == node.Id && task.Service == affinity.Service && task.IsLive);

    private bool MayMeet(Node node, ResolvedServiceAffinity affinity) =>
        affinity.Rule switch
        {
            AffinityKind.Weighs => true,
            AffinityKind.MustBe => HasNeighbour(node, affinity),
            AffinityKind.MustNotBe or AffinityKind.MustNotBeForIt => !HasNeighbour(node, affinity),
            _ => throw new ArgumentOutOfRangeException(nameof(affinity)),
        };

    private int GetPreferenceScore(Node node, PlacementRequest request) =>
        request
            .Placement.Preferences.Where(preference => IsMet(node, preference.Constraint))
            .Sum(preference => preference.Weight)
        + request.Neighbours.Where(affinity => HasNeighbour(node, affinity)).Sum(affinity => affinity.Weight);

    private ResourceAmount HeldOn(Node node, List<PlacedTask> without)
    {
        var reserved = default(ResourceAmount);
        var tasks = _tasks.FindAll(task => task.Node == node.Id && !without.Exists(gone => gone.Id == task.Id));
        foreach (var task in tasks)
        {
            reserved += ResourceAmount.FromReservation(task.Reservation);
            if (_waitsFor.TryGetValue(task.Id, out var leaving) && tasks.Contains(leaving))
                reserved -= ResourceAmount.Min(
                    ResourceAmount.FromReservation(leaving.Reservation),
                    ResourceAmount.FromReservation(task.Reservation)
                );
        }

        return reserved;
    }

    private static Node? FindPreferredNode(PlacementRequest request, PendingTask slot, List<Node> fitting)
    {
        var desired = fitting.Find(node => node.Id == (slot.Only ?? slot.Preferred));
        return slot.Only is null && desired is not null && RandomCluster.GetFailures(request.Service, desired) >= 5
            ? null
            : desired;
    }

    private bool Fits(Node node, PlacementRequest request, PendingTask slot)
    {
        var free = new ResourceAmount(node.Facts.Cpus * 1_000_000_000L, node.Facts.MemoryBytes) - Held(node, slot);
        var max = request.Placement.MaxReplicasPerNode;
        return node.TakesTasks
            && IsWanted(node, request, slot)
            && (request.Reservation.CpuNanos == 0 || request.Reservation.CpuNanos <= free.CpuNanos)
            && (request.Reservation.MemoryBytes == 0 || request.Reservation.MemoryBytes <= free.MemoryBytes)
            && (max == 0 || CountTasks(request, slot, [node]) < max)
            && !Others(node, slot)
                .Any(task => task.HostPorts.Any(port => request.HostPorts.Any(desired => Conflict(port, desired))))
            && request.Volumes.All(volume => !_homes.TryGetValue(volume, out var homes) || homes.Contains(node.Name));
    }

    private bool IsWanted(Node node, PlacementRequest request, PendingTask slot) =>
        (request.Placement.Platform is not { } platform || platform == $"{node.Facts.Os}/{node.Facts.Architecture}")
        && request.Placement.Constraints.All(constraint => IsMet(node, constraint))
        && request.Counted.All(required => CountedFits(node, required, slot))
        && request.Neighbours.All(affinity => MayMeet(node, affinity));

    private static bool IsMet(Node node, string constraint)
    {
        var parts = constraint["node.labels.".Length..].Split(" == ");
        return node.Labels.GetValueOrDefault(parts[0]) == parts[1];
    }

    private static bool Conflict(PublishedPort held, PublishedPort desired) =>
        held.Published == desired.Published
        && held.Protocol == desired.Protocol
        && (held.HostIp is null || desired.HostIp is null || held.HostIp == desired.HostIp);

    private IEnumerable<PlacedTask> Others(Node node, PendingTask slot) =>
        _tasks.Where(task => task.Node == node.Id && slot.Replaces.All(replaced => replaced.Id != task.Id));

    private ResourceAmount Held(Node node, PendingTask slot)
    {
        var replaced = slot.Replaces.Where(task => task.Node == node.Id).ToList();
        return HeldOn(node, replaced);
    }

    private int CountTasks(PlacementRequest request, PendingTask slot, IEnumerable<Node> nodes) =>
        nodes.Sum(node => Others(node, slot).Count(task => task.Service == request.Service && task.IsLive));

    private Node? Best(List<Node> fitting, PlacementRequest request, PendingTask slot, string? cursor) =>
        fitting.MinBy(
            List<ulong> (node) => [.. GetRank(node, request, slot, cursor)],
            Comparer<List<ulong>>.Create(
                (left, right) =>
                    left.Zip(right, (one, other) => one.CompareTo(other)).FirstOrDefault(order => order != 0)
            )
        );

    /// <summary>The ranking criteria, most important first. Lower is better.</summary>
    private IEnumerable<ulong> GetRank(Node node, PlacementRequest request, PendingTask slot, string? cursor)
    {
        var failures = RandomCluster.GetFailures(request.Service, node);
        yield return failures >= 5 ? 1UL : 0;

        var branch = cluster.Nodes.ToList();
        foreach (var label in request.Placement.SpreadOver.Select(property => property["node.labels.".Length..]))
        {
            branch = branch.FindAll(other =>
                other.Labels.GetValueOrDefault(label, "") == node.Labels.GetValueOrDefault(label, "")
            );
            yield return (ulong)CountTasks(request, slot, branch);
        }

        yield return (ulong)(1_000_000 - GetPreferenceScore(node, request));
        foreach (var rank in RankByStrategy(node, request, slot, cursor))
            yield return rank;
        if (request.Strategy == SchedulingStrategy.Epvm)
            yield return (ulong)failures;
        yield return request.NodesWithImage.Contains(node.Id) ? 0UL : 1;
        yield return StableHash.Compute(node.Name) - StableHash.Compute(request.Service, "", slot.Slot);
    }

    private ulong[] RankByStrategy(Node node, PlacementRequest request, PendingTask slot, string? cursor)
    {
        var failures = (ulong)RandomCluster.GetFailures(request.Service, node);
        var reserved = Held(node, slot);
        var required = ResourceAmount.FromReservation(request.Reservation);
        var tasks = Others(node, slot).Count();
        return request.Strategy switch
        {
            SchedulingStrategy.Spread or SchedulingStrategy.Unrecognized =>
            [
                (ulong)CountTasks(request, slot, [node]),
                failures,
                GetShare(node, reserved),
                (ulong)tasks,
            ],
            SchedulingStrategy.Binpack =>
            [
                uint.MaxValue - GetShare(node, reserved + required),
                uint.MaxValue - (ulong)tasks,
                failures,
            ],
            SchedulingStrategy.RoundRobin => [TurnsUntil(node, cursor)],
            SchedulingStrategy.Epvm => [BitConverter.DoubleToUInt64Bits(GetCost(node, request, reserved, tasks)) >> 12],
            _ => throw new ArgumentOutOfRangeException(nameof(request)),
        };
    }

    private ulong TurnsUntil(Node node, string? cursor)
    {
        var names = cluster.Nodes.Select(other => other.Name).Order(StringComparer.Ordinal).ToList();
        var after = names.Where(name => string.CompareOrdinal(name, cursor ?? "") > 0).ToList();
        return (ulong)after.Concat(names.Except(after)).ToList().IndexOf(node.Name);
    }

    // Shares are capped at about twice the node's capacity.
    private static ulong GetShare(Node node, ResourceAmount reserved) =>
        Math.Min(
            2_097_151,
            Math.Max(
                (ulong)(reserved.CpuNanos * 1_000_000.0 / (node.Facts.Cpus * 1_000_000_000L)),
                (ulong)(reserved.MemoryBytes * 1_000_000.0 / node.Facts.MemoryBytes)
            )
        );

    private double GetCost(Node node, PlacementRequest request, ResourceAmount reserved, int tasks)
    {
        var placedNow = _cpuPlaced.GetValueOrDefault(node.Name);
        var scale = Math.Pow(2, 0.8);
        var cpu = node.Usage.CpuShare + ((double)placedNow / (node.Facts.Cpus * 1_000_000_000L));
        var cpuAfter = cpu + ((double)request.Reservation.CpuNanos / (node.Facts.Cpus * 1_000_000_000L));
        double memory = node.Usage.MemoryUsedBytes + reserved.MemoryBytes;
        var memoryAfter = memory + request.Reservation.MemoryBytes;
        var jobs = Lieb((tasks + 1) / 4.0) - Lieb(tasks / 4.0);
        return Lieb(cpuAfter / scale)
            - Lieb(cpu / scale)
            + jobs
            + Lieb(memoryAfter / node.Facts.MemoryBytes)
            - Lieb(memory / node.Facts.MemoryBytes)
            + jobs;

        static double Lieb(double exponent) => Math.Pow(1.53960071783900203869, exponent);
    }
}
