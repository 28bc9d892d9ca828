using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>
/// A cluster and what is asked of its scheduler in one cycle, all from one seed. Few distinct numbers, so that ties are
/// common.
/// </summary>
internal sealed class RandomCluster
{
    private static readonly string[] Services = ["shop_web", "shop_api", "shop_db", "blog_web"];
    private static readonly string[] Zones = ["eu", "us", "ap"];
    private static readonly string[] VolumeNames = ["v1", "v2", "v3"];

    private readonly int _seed;
    private readonly Random _random;
    private readonly IdGenerator _ids;

    public RandomCluster(int seed)
    {
        _seed = seed;
        _random = new Random(seed);
        _ids = IdGenerator.CreateSeeded(seed);
        Nodes =
        [
            .. Enumerable
                .Range(0, _random.Next(20) == 0 ? _random.Next(50, 100) : _random.Next(1, 30))
                .Select(NextNode),
        ];
        Tasks = [.. Enumerable.Range(0, _random.Next(2 * Nodes.Count)).Select(_ => NextTask())];
        Volumes =
        [
            .. from name in VolumeNames
            where _random.Next(2) == 0
            select (name, (IReadOnlyList<string>)[.. Nodes.Where(_ => _random.Next(4) == 0).Select(node => node.Name)]),
        ];
        Volumes = [.. Volumes.Where(volume => volume.Nodes.Count > 0)];
        var free = new Queue<PlacedTask>(Tasks.OrderBy(_ => _random.Next()));
        Requests = [.. Enumerable.Range(0, _random.Next(1, 7)).Select(_ => NextRequest(free))];
    }

    public IReadOnlyList<Node> Nodes { get; }

    public IReadOnlyList<PlacedTask> Tasks { get; }

    public IReadOnlyList<(string Name, IReadOnlyList<string> Nodes)> Volumes { get; }

    public IReadOnlyList<PlacementRequest> Requests { get; }

    /// <summary>A discrete node resource. Some nodes do not report <see cref="Gpus"/>.</summary>
    public static readonly DiscreteResource Gpus = new("gpu", 1, IsGpu: true);

    public static readonly DiscreteResource Disks = new("SSD", 1);

    public static int GetFailures(string service, Node node) =>
        Math.Max(0, (int)(StableHash.Compute(service, node.Name, 1) % 24) - 17);

    /// <summary>Returns the nodes in an order that differs from seed to seed and from <see cref="Nodes"/>.</summary>
    public IReadOnlyList<SchedulerNode> Views(int shuffle)
    {
        var random = new Random(shuffle);
        return [.. Nodes.Select(GetView).OrderBy(_ => random.Next())];
    }

    public override string ToString() => $"cluster {_seed}";

    private SchedulerNode GetView(Node node) =>
        SchedulerNode.Create(node, [.. Tasks.Where(task => task.Node == node.Id)]) with
        {
            Volumes = [.. Volumes.Where(volume => volume.Nodes.Contains(node.Name)).Select(volume => volume.Name)],
        };

    // As in a real cluster, omits nodes on which the service has neither tasks nor failures.
    private IReadOnlyList<TaskCountOnNode> Present(string service) =>
        [
            .. from node in Nodes
            let tasks = Tasks.Count(task => task.Service == service && task.Node == node.Id && task.IsLive)
            let failures = GetFailures(service, node)
            where tasks > 0 || failures > 0
            select new TaskCountOnNode(node.Id, tasks, failures),
        ];

    private Node NextNode(int index)
    {
        var labels = new Dictionary<string, string>();
        if (_random.Next(5) > 0)
            labels["zone"] = Pick(Zones);
        if (_random.Next(3) > 0)
            labels["rack"] = Pick(["a", "b"]);
        return new Node(
            _ids.CreateNodeId(),
            $"n{index}-{_seed}",
            _random.Next(12) == 0 ? NodeState.Down : NodeState.Ready,
            _random.Next(12) == 0 ? NodeAvailability.Drain : NodeAvailability.Active,
            "10.0.0.1",
            new ReportedNodeProperties(
                "linux",
                _random.Next(6) == 0 ? "arm64" : "amd64",
                "20.10",
                "1.41",
                Pick([2, 4, 8]),
                Pick([4, 8]) * PlacementFixture.GiB,
                0
            )
            {
                Gpus = Pick<int?>([null, 0, 1, 4]),
                GenericResources = GenericResourceDictionary.Create([("SSD", _random.Next(4))]),
            },
            index,
            PlacementFixture.Now
        )
        {
            Labels = labels,
            Usage = new NodeResourceUsage(_random.Next(4) / 4.0, _random.Next(3) * PlacementFixture.GiB),
        };
    }

    private PlacedTask NextTask() =>
        new(_ids.CreateTaskId(), Pick(Services), Pick(Nodes).Id, NextReservation())
        {
            IsLive = _random.Next(4) > 0,
            HostPorts = NextPorts(),
            Counted = NextCounted(),
        };

    private IReadOnlyList<DiscreteResource> NextCounted() =>
        _random.Next(5) switch
        {
            0 => [Gpus with { Count = Pick([1, 2, DiscreteResource.All]) }],
            1 => [Disks with { Count = _random.Next(1, 3) }, Gpus],
            _ => [],
        };

    private IReadOnlyList<ResolvedServiceAffinity> NextNeighbours(string service) =>
        [
            .. from other in Services
            where other != service && _random.Next(8) == 0
            let rule = Pick(Enum.GetValues<AffinityKind>())
            select new ResolvedServiceAffinity(other, rule, Present(other))
            {
                Weight = rule == AffinityKind.Weighs ? _random.Next(-2, 3) * 10 : 0,
            },
        ];

    private IReadOnlyList<NodePreference> NextPreferences() =>
        _random.Next(4) > 0
            ? []
            :
            [
                .. Enumerable
                    .Range(0, _random.Next(1, 4))
                    .Select(_ => new NodePreference($"node.labels.zone == {Pick(Zones)}", _random.Next(-2, 3) * 10)),
            ];

    private ComputeResources NextReservation() =>
        new(_random.Next(4) * 500_000_000L, _random.Next(3) * PlacementFixture.GiB);

    private IReadOnlyList<PublishedPort> NextPorts() =>
        _random.Next(5) > 0
            ? []
            :
            [
                new PublishedPort(
                    80,
                    8080 + _random.Next(2),
                    "tcp",
                    PublishMode.Host,
                    Pick(["127.0.0.1", "10.0.0.1", null])
                ),
            ];

    private PlacementRequest NextRequest(Queue<PlacedTask> free)
    {
        var service = Pick(Services);
        var slots = _random.Next(4) == 0 ? _random.Next(1, 30) : _random.Next(1, 5);
        var mayReplace = _random.Next(2) == 0;
        return new PlacementRequest(
            service,
            NextPlacement(),
            Pick([
                SchedulingStrategy.Spread,
                SchedulingStrategy.Spread,
                SchedulingStrategy.Binpack,
                SchedulingStrategy.RoundRobin,
                SchedulingStrategy.Epvm,
            ]),
            NextReservation(),
            [
                .. Enumerable
                    .Range(1, slots)
                    .OrderBy(_ => _random.Next())
                    .Select(slot => NextSlot(slot, mayReplace, free)),
            ]
        )
        {
            Present = Present(service),
            Counted = NextCounted(),
            Neighbours = NextNeighbours(service),
            NodesWithImage =
                _random.Next(2) == 0 ? [] : [.. Nodes.Where(_ => _random.Next(3) == 0).Select(node => node.Id)],
            HostPorts = NextPorts(),
            Volumes = [.. VolumeNames.Where(_ => _random.Next(8) == 0)],
            RoundRobinCursor = _random.Next(2) == 0 ? Pick(Nodes).Name : null,
        };
    }

    private Placement NextPlacement() =>
        new(
            _random.Next(3) == 0 ? [$"node.labels.zone == {Pick(Zones)}"] : [],
            _random.Next(3) > 0 ? []
                : _random.Next(2) == 0 ? ["node.labels.zone"]
                : ["node.labels.zone", "node.labels.rack"],
            _random.Next(4) == 0 ? _random.Next(1, 4) : 0,
            _random.Next(6) == 0 ? "linux/amd64" : null
        )
        {
            Preferences = NextPreferences(),
        };

    private PendingTask NextSlot(int slot, bool mayReplace, Queue<PlacedTask> free)
    {
        var request = new PendingTask(_ids.CreateTaskId(), slot);
        if (mayReplace && _random.Next(3) == 0 && free.TryDequeue(out var task))
            request = request with { Replaces = [task] };
        return _random.Next(10) switch
        {
            0 => request with { Preferred = Pick(Nodes).Id },
            1 when mayReplace => request with { Only = Pick(Nodes).Id },
            _ => request,
        };
    }

    private T Pick<T>(IReadOnlyList<T> from) => from[_random.Next(from.Count)];
}
