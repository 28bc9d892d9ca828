using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.UnitTests.Store;

public sealed class ResourceUsageSeriesStoreTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly SampleObjects _samples = new();
    private readonly NodeResourceUsageCache _usages = new();
    private readonly Transaction _state = SampleObjects.Draft(100_000);
    private DateTimeOffset _now = SampleObjects.Time;

    [Fact]
    public void A_service_has_the_sum_of_its_tasks_and_the_cluster_that_of_its_nodes()
    {
        var (first, second, web) = (Add("n1"), Add("n2"), AddService("web"));
        Report(first, 0.5, [Add(web, first), Add(web, first)]);
        Report(second, 0.25, [Add(web, second), Add(AddService("db"), second)]);

        Record();

        var service = Assert.Single(_usages.History.GetHistory(web.Id, Hour).Points);
        Assert.Equal((3, 3000), (Math.Round(service.CpuCores, 2), service.MemoryBytes));
        Assert.Equal(
            (3, 6, 9, 12),
            (
                service.ReceivedBytesPerSecond,
                service.SentBytesPerSecond,
                service.ReadBytesPerSecond,
                service.WrittenBytesPerSecond
            )
        );
        Assert.Equal(2, Assert.Single(_usages.History.GetHistory(first.Id, Hour).Points).CpuCores, tolerance: 0.002);
        var cluster = Assert.Single(_usages.History.GetClusterHistory(Hour).Points);
        Assert.Equal((3, 2), (Math.Round(cluster.CpuCores, 2), Math.Round(cluster.MemoryBytes / 1048576.0, 2)));
    }

    [Fact]
    public void Usage_reported_for_a_task_of_another_node_is_ignored()
    {
        var (first, second, web) = (Add("n1"), Add("n2"), AddService("web"));
        Report(first, 0.5, [Add(web, second)]);

        Record();

        Assert.Empty(_usages.History.GetHistory(web.Id, Hour).Points);
    }

    [Fact]
    public void A_node_without_heartbeats_has_no_usage_although_its_last_report_is_known()
    {
        var node = Add("n1");
        var web = AddService("web");
        Report(node, 0.5, [Add(web, node)]);
        Record();
        _state.Put(node with { State = NodeState.Suspected });

        Record();

        Assert.Single(_usages.History.GetHistory(node.Id, Hour).Points);
        Assert.Single(_usages.History.GetHistory(web.Id, Hour).Points);
        Assert.Single(_usages.History.GetClusterHistory(Hour).Points);
    }

    [Fact]
    public void A_removed_service_and_a_removed_node_are_forgotten()
    {
        var (node, web) = (Add("n1"), AddService("web"));
        var task = Add(web, node);
        Report(node, 0.5, [task]);
        Record();
        _state.Remove(task.Id);
        _state.Remove(web.Id);
        _state.Remove(node.Id);

        Record();

        Assert.Empty(_usages.History.GetHistory(web.Id, Hour).Points);
        Assert.Empty(_usages.History.GetHistory(node.Id, Hour).Points);
        Assert.Single(_usages.History.GetClusterHistory(Hour).Points);
    }

    [Fact]
    public void Only_the_last_day_is_kept()
    {
        const int StepsPerDay = 24 * 12;
        var (node, web) = (Add("n1"), AddService("web"));
        Report(node, 0.5, [Add(web, node)]);

        for (var step = 0; step < 2 * StepsPerDay; step++)
            Record(TimeSpan.FromMinutes(5));

        Assert.Equal(StepsPerDay, _usages.History.GetHistory(web.Id, 48 * Hour).Points.Count);
        Assert.Equal(StepsPerDay, _usages.History.GetHistory(node.Id, 48 * Hour).Points.Count);
        Assert.Equal(StepsPerDay, _usages.History.GetClusterHistory(48 * Hour).Points.Count);
    }

    private void Record(TimeSpan? after = null)
    {
        _now += after ?? ResourceUsageSeries.SampleInterval;
        _usages.History.Record(_state.State, _usages, _now);
    }

    private Node Add(string name)
    {
        var node = _samples.Node(name) with { Facts = ReportedNodeProperties.Unknown with { Cpus = 4 } };
        _state.Put(node);
        return node;
    }

    private Service AddService(string name)
    {
        var service = _samples.Service(name);
        _state.Put(service);
        return service;
    }

    private ServiceTask Add(Service service, Node node)
    {
        var task = _samples.Task(service, 1, node.Id, TaskState.Running);
        _state.Put(task);
        return task;
    }

    private void Report(Node node, double cpuShare, IReadOnlyList<ServiceTask> tasks) =>
        _usages.Put(
            new NodeReport(node.Id, node.Facts, new NodeResourceUsage(cpuShare, 1 << 20), null)
            {
                Tasks = [.. tasks.Select(t => new TaskCgroupUsage(t.Id, 1, 1000) { Io = new IoRates(1, 2, 3, 4) })],
            }
        );
}
