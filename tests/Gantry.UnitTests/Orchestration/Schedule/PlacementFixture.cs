using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>Nodes and requests for tests: 4 cores and 8 GiB unless said otherwise.</summary>
internal static class PlacementFixture
{
    public const long MiB = 1024 * 1024;
    public const long GiB = 1024 * MiB;

    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly IdGenerator Ids = IdGenerator.CreateSeeded(7);

    public static DateTimeOffset Now => Start;

    public static SchedulerNode Node(string name, int cpus = 4, long memoryBytes = 8 * GiB, params string[] labels) =>
        new(
            new Node(
                Ids.CreateNodeId(),
                name,
                NodeState.Ready,
                NodeAvailability.Active,
                "10.0.0.1:4000",
                new ReportedNodeProperties("linux", "amd64", "20.10.24", "1.41", cpus, memoryBytes, 0),
                0,
                Start
            )
            {
                Labels = labels.Select(label => label.Split('=')).ToDictionary(label => label[0], label => label[1]),
            }
        );

    public static SchedulerNode[] Nodes(int count) => [.. Enumerable.Range(1, count).Select(i => Node($"n{i}"))];

    public static SchedulerNode With(SchedulerNode view, Func<Node, Node> change) =>
        view with
        {
            Node = change(view.Node),
        };

    public static PlacementRequest Request(int replicas, string service = "shop_web") =>
        new(service, Placement.Anywhere, SchedulingStrategy.Spread, ComputeResources.None, Slots(replicas));

    public static PendingTask[] Slots(int count) => [.. Enumerable.Range(1, count).Select(Slot)];

    public static PendingTask Slot(int slot) => new(Ids.CreateTaskId(), slot);

    public static PlacedTask Held(SchedulerNode node, string service, ComputeResources reservation) =>
        new(Ids.CreateTaskId(), service, node.Node.Id, reservation);

    /// <summary>Node names in the order of the slots; a dash for a slot without one.</summary>
    public static string[] GetNames(PlacementResult result, params SchedulerNode[] nodes) =>
        [
            .. from decision in result.Decisions
            select decision is PlacementDecision.Scheduled placed
                ? nodes.Single(node => node.Node.Id == placed.Node).Node.Name
                : "-",
        ];

    public static PlacementDecision.Unschedulable AssertUnschedulable(
        PlacementRequest request,
        params SchedulerNode[] nodes
    ) => Assert.IsType<PlacementDecision.Unschedulable>(Assert.Single(new TaskPlacer(nodes).Place(request).Decisions));
}
