using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Tasks;

/// <summary>Tests that a task completes in-flight requests before it is replaced.</summary>
public sealed class ConnectionDrainerTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new() { Network = { Connections = 1 } };

    [Fact]
    public async Task A_draining_task_stops_once_its_connections_have_closed()
    {
        var (runner, task) = await RunAsync();
        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown, DrainFor = TimeSpan.FromMinutes(1) });
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(TaskState.Running, _worker.FindStatus(task.Id)?.State);

        _worker.Network.Connections = 0;
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Shutdown);
    }

    [Fact]
    public async Task A_draining_task_stops_at_the_timeout_despite_an_open_connection()
    {
        var (runner, task) = await RunAsync();
        var since = _worker.Time.GetUtcNow();
        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown, DrainFor = TimeSpan.FromSeconds(5) });

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Shutdown);

        Assert.InRange((_worker.Time.GetUtcNow() - since).TotalSeconds, 5, 10);
    }

    [Fact]
    public async Task A_draining_task_stops_immediately_when_its_stack_is_removed()
    {
        var (runner, task) = await RunAsync();
        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown, DrainFor = TimeSpan.FromHours(1) });
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(2));

        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown, DrainFor = null });

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Shutdown);
    }

    [Fact]
    public async Task A_draining_task_keeps_running_while_published_ports_route_to_it()
    {
        _worker.Network.Connections = 0;
        var (runner, task) = await RunAsync();
        var address = Assert.Single(runner.Container!.Addresses).Address;
        _worker.Node.Published.Set(new HashSet<string> { address });
        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown, DrainFor = TimeSpan.FromMinutes(1) });
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(TaskState.Running, _worker.FindStatus(task.Id)?.State);

        _worker.Node.Published.Set(new HashSet<string>());
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Shutdown);
    }

    [Fact]
    public async Task A_draining_task_keeps_running_while_other_nodes_route_to_it()
    {
        _worker.Network.Connections = 0;
        var (runner, task) = await RunAsync();
        runner.SetDesired(
            task with
            {
                Desired = DesiredTaskState.Shutdown,
                DrainFor = TimeSpan.FromSeconds(5),
                IsAnnounced = true,
            }
        );
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(TaskState.Running, _worker.FindStatus(task.Id)?.State);

        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown, DrainFor = TimeSpan.FromSeconds(5) });
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Shutdown);
    }

    [Theory]
    [InlineData(5, 35)]
    [InlineData(0, 0)]
    public async Task A_draining_task_stops_even_if_another_node_never_updates_its_routes(int drain, int after)
    {
        var (runner, task) = await RunAsync();
        var since = _worker.Time.GetUtcNow();
        runner.SetDesired(
            task with
            {
                Desired = DesiredTaskState.Shutdown,
                DrainFor = TimeSpan.FromSeconds(drain),
                IsAnnounced = true,
            }
        );

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Shutdown);

        Assert.InRange((_worker.Time.GetUtcNow() - since).TotalSeconds, after, after + 10);
    }

    [Fact]
    public async Task A_draining_task_keeps_running_while_the_first_packet_of_a_client_is_in_flight()
    {
        _worker.Network.Connections = 0;
        _worker.Network.IsSomebodyConnecting = true;
        var (runner, task) = await RunAsync();
        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown, DrainFor = TimeSpan.FromMinutes(1) });
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(TaskState.Running, _worker.FindStatus(task.Id)?.State);

        _worker.Network.IsSomebodyConnecting = false;
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Shutdown);
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private async Task<(TaskRunner Runner, AssignedTask Task)> RunAsync()
    {
        var task = _worker.NewTask(
            spec: new Model.Services.ContainerSpec("sim:runs")
            {
                Networks = [new Model.Services.NetworkAttachment("shop_default", [])],
            }
        );
        _worker.Node.Networks.Assign([
            new AssignedNetwork(new Model.Networks.NetworkSpec("shop_default"), "shop", "10.128.0.0/24", []),
        ]);
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);
        return (runner, task);
    }
}
