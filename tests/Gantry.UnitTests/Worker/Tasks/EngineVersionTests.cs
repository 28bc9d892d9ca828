using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Session;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker.Tasks;

public sealed class EngineVersionTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();
    private readonly EngineWatcher _watch;

    public EngineVersionTests() =>
        _watch = new EngineWatcher(_worker.Node, _worker.Tasks, _worker.Time, NullLogger<EngineWatcher>.Instance);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_task_with_a_setting_the_engine_would_ignore_fails_and_names_the_setting()
    {
        var task = _worker.NewTask(
            spec: new ContainerSpec("sim:runs") { Annotations = new Dictionary<string, string> { ["a"] = "b" } }
        );

        _worker.Run(task);

        Assert.Contains(
            "its API version 1.41 does not support HostConfig.Annotations (API 1.43). Upgrade Docker, or remove these settings",
            (await _worker.ReachesAsync(task, TaskState.Failed)).Message,
            StringComparison.Ordinal
        );
        Assert.Empty(await _worker.GetContainersAsync());
    }

    [Fact]
    public async Task A_task_runs_without_its_start_interval_if_the_engine_does_not_support_it()
    {
        var task = _worker.NewTask(
            spec: new ContainerSpec("sim:runs")
            {
                HealthCheck = new HealthCheck(
                    ["CMD", "true"],
                    Interval: TimeSpan.FromSeconds(9),
                    StartInterval: TimeSpan.FromSeconds(1)
                ),
            }
        );

        _worker.Run(task);

        await _worker.ReachesAsync(task, TaskState.Running);
        var container = Assert.Single(await _worker.GetContainersAsync());
        var check = (await _worker.Engine.Containers.InspectAsync(container.Id, Ct)).Config.Healthcheck;
        Assert.Equal((9_000_000_000, null), (check?.Interval, check?.StartInterval));
    }

    [Fact]
    public async Task The_engine_version_is_queried_again_after_a_reconnect()
    {
        var statusCollector = new NodeStatusCollector(
            _worker.Node,
            _watch,
            new NodeImageWatcher(
                _worker.Engine,
                _worker.Node.Images.Catalog,
                _worker.Time,
                NullLogger<NodeImageWatcher>.Instance
            ),
            () => NodeResourceUsage.None,
            () => [],
            () => [],
            _worker.Time
        );
        await _worker.Tasks.StartAsync(Ct);
        await _watch.StartAsync(Ct);
        var before = await statusCollector.GetPropertiesAsync(Ct);

        _worker.Engine.GoDown(withContainers: false);
        await _worker.AdvanceUntilAsync(() => _watch.Problem is not null);
        var meanwhile = await statusCollector.GetPropertiesAsync(Ct);
        _worker.Engine.Info = _worker.Engine.Info with
        {
            ServerVersion = "25.0.1",
            Labels = ["disk=ssd"],
            GenericResources = [new EngineGenericResource(DiscreteResourceSpec: new DiscreteGenericResource("SSD", 3))],
        };
        _worker.Engine.ComeUp();
        await _worker.AdvanceUntilAsync(() => _watch.Problem is null);

        Assert.Equal("20.10.24-simulated", before.EngineVersion);
        Assert.Equal(before, meanwhile);
        var after = await statusCollector.GetPropertiesAsync(Ct);
        Assert.Equal(
            ("25.0.1", "ssd", 3),
            (after.EngineVersion, after.EngineLabels["disk"], after.GenericResources["SSD"])
        );
    }

    // A task that waits for the engine is created before the next ping, and so before the next report of the node.
    [Fact]
    public async Task The_first_container_after_an_upgrade_gets_the_limit_of_open_files_of_the_new_engine()
    {
        await _worker.Tasks.StartAsync(Ct);
        await _watch.StartAsync(Ct);
        var (before, after) = (_worker.NewTask(), _worker.NewTask());
        _worker.Run(before);
        await _worker.ReachesAsync(before, TaskState.Running);
        _worker.Engine.GoDown(withContainers: false);
        await _worker.AdvanceUntilAsync(() => _watch.Lost > 0);
        _worker.Engine.Info = _worker.Engine.Info with { Containerd = new("/nonexistent.sock") };
        _worker.Engine.ComeUp();

        _worker.Run(after);

        var status = await _worker.ReachesAsync(after, TaskState.Running);
        var container = await _worker.Engine.Containers.InspectAsync(status.ContainerId!, Ct);
        Assert.Equal("nofile", Assert.Single(container.HostConfig.Ulimits ?? []).Name);
    }

    [Fact]
    public async Task Nothing_is_reported_about_an_engine_that_has_never_responded()
    {
        var statusCollector = new NodeStatusCollector(
            _worker.Node,
            _watch,
            new NodeImageWatcher(
                _worker.Engine,
                _worker.Node.Images.Catalog,
                _worker.Time,
                NullLogger<NodeImageWatcher>.Instance
            ),
            () => NodeResourceUsage.None,
            () => [],
            () => [],
            _worker.Time
        );
        _worker.Engine.GoDown(withContainers: false);

        var report = await statusCollector.ReportAsync(IdGenerator.CreateSeeded(1).CreateNodeId(), Ct);

        // The manager keeps the node properties that it already has.
        Assert.Equal(ReportedNodeProperties.Unknown, report.Facts);
    }

    public async ValueTask DisposeAsync()
    {
        await _watch.StopAsync(CancellationToken.None);
        _watch.Dispose();
        await _worker.DisposeAsync();
    }
}
