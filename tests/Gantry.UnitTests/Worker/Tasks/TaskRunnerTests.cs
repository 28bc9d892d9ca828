using System.Collections.Concurrent;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing.Engine;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.UnitTests.Worker.Tasks;

public sealed class TaskRunnerTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_first_of_many_containers_starts_before_the_last_is_created()
    {
        ConcurrentQueue<string> calls = [];
        _worker.Engine.Gate.Duration = call =>
            call.Operation is "create container" or "start container" ? TimeSpan.FromSeconds(1) : TimeSpan.Zero;
        _worker.Engine.Gate.Fault = call =>
        {
            calls.Enqueue(call.Operation);
            return null;
        };
        _worker.Engine.AddLocalImage("sim:runs");
        AssignedTask[] tasks = [.. Enumerable.Range(0, 12).Select(_ => _worker.NewTask())];
        foreach (var task in tasks)
            _worker.Run(task);

        await _worker.AdvanceUntilAsync(() => tasks.All(t => _worker.FindStatus(t.Id)?.State == TaskState.Running));

        Assert.Equal(4, calls.TakeWhile(c => c != "start container").Count(c => c == "create container"));
    }

    [Fact]
    public async Task A_paused_container_is_reported_as_such()
    {
        var task = _worker.NewTask();
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);

        await _worker.Engine.Containers.PauseAsync(task.ContainerName, Ct);
        runner.MarkStale();

        Assert.Equal(TaskState.Running, (await _worker.SaysAsync(task, o => o.IsPaused)).State);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 60)]
    public async Task A_one_off_container_starts_when_its_client_attaches_or_the_wait_times_out(bool comes, int after)
    {
        var task = _worker.NewTask() with { AwaitsClient = true };
        var since = _worker.Time.GetUtcNow();
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Ready);

        Assert.Equal(comes, comes && runner.TryRelease());
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Running);

        Assert.InRange((_worker.Time.GetUtcNow() - since).TotalSeconds, after, after + 10);
        Assert.False(runner.TryRelease());
    }

    /// <summary>S24, S25 and S55: the worker repeats the check.</summary>
    [Theory]
    [InlineData(null, true)]
    [InlineData("privileged: true; volumes: /etc of the node", true)]
    [InlineData("privileged: true; volumes: /srv of the node", false)]
    [InlineData("", false)]
    public async Task A_container_gets_only_the_access_to_the_node_that_was_granted(string? granted, bool runs)
    {
        var task = _worker.NewTask(
            spec: new ContainerSpec("sim:runs")
            {
                Privileged = true,
                Mounts = [new Gantry.Model.Services.Mount(MountType.Bind, "/etc", "/host")],
            }
        ) with
        {
            GrantedAccess = granted?.Split("; "),
        };
        _worker.Run(task);

        var status = await _worker.ReachesAsync(task, runs ? TaskState.Running : TaskState.Failed);

        Assert.Equal(runs ? 1 : 0, (await _worker.GetContainersAsync()).Count);
        Assert.Equal(!runs, status.Message?.Contains("volumes: /etc of the node", StringComparison.Ordinal));
    }

    /// <summary>S24 and S26: the node may have joined after the deploy.</summary>
    [Theory]
    [InlineData(true, WorkerNode.Cluster, null, true)]
    [InlineData(true, WorkerNode.Cluster, "/srv", false)]
    [InlineData(true, "another", null, false)]
    [InlineData(false, "another", "/srv", true)]
    public async Task A_volume_that_must_be_plain_is_mounted_only_if_it_is_so_on_this_node(
        bool mustBePlain,
        string cluster,
        string? device,
        bool runs
    )
    {
        var created = new CreateVolumeRequest("data")
        {
            Labels = new Dictionary<string, string> { [GantryObjectLabels.Cluster] = cluster },
            DriverOpts = device is null
                ? null
                : new Dictionary<string, string>
                {
                    ["type"] = "none",
                    ["o"] = "bind",
                    ["device"] = device,
                },
        };
        await _worker.Engine.Volumes.CreateAsync(created, TestContext.Current.CancellationToken);
        var task = _worker.NewTask(
            spec: new ContainerSpec("sim:runs")
            {
                Mounts = [new Gantry.Model.Services.Mount(MountType.Volume, "data", "/data")],
            }
        ) with
        {
            PlainVolumes = mustBePlain ? ["data"] : null,
        };
        _worker.Run(task);

        await _worker.ReachesAsync(task, runs ? TaskState.Running : TaskState.Failed);

        Assert.Equal(runs ? 1 : 0, (await _worker.GetContainersAsync()).Count);
    }

    [Fact]
    public async Task An_assigned_task_is_pulled_created_started_and_reported_running_with_its_addresses()
    {
        var task = OnNetwork("shop_default");
        _worker.Run(task);

        var status = await _worker.ReachesAsync(task, TaskState.Running);

        var container = Assert.Single(await _worker.GetContainersAsync());
        Assert.Equal(container.Id, status.ContainerId);
        Assert.Equal([new TaskAddress("shop_default", "10.128.0.2")], status.Addresses);
        Assert.Contains('@', status.ImageIdentity ?? "");
        Assert.Equal([task.Id], _worker.Started);
        Assert.Equal(task.Id.ToString(), container.Labels[GantryObjectLabels.Task]);
    }

    [Fact]
    public async Task A_healthy_task_that_is_asked_to_stop_ends_healthy()
    {
        var task = _worker.NewTask("sim:healthy-after-1s");
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(2));
        runner.MarkStale();
        await _worker.SaysAsync(task, o => o.Health == TaskHealth.Healthy);

        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown });

        Assert.Equal(TaskHealth.Healthy, (await _worker.ReachesAsync(task, TaskState.Shutdown)).Health);
    }

    [Fact]
    public async Task Settings_that_the_engine_ignores_are_reported_with_the_task()
    {
        var task = _worker.NewTask(
            spec: new ContainerSpec("sim:runs") { BlockIo = new BlockIoTuning { Weight = 300 } }
        );
        _worker.Run(task);

        Assert.Equal(
            [SimulatedContainerApi.WeightDiscarded],
            (await _worker.ReachesAsync(task, TaskState.Running)).EngineWarnings
        );
    }

    [Fact]
    public async Task A_task_with_desired_state_ready_is_created_and_waits_to_be_started()
    {
        var task = _worker.NewTask(desired: DesiredTaskState.Ready);
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Ready);
        Assert.Equal("created", Assert.Single(await _worker.GetContainersAsync()).State);

        runner.SetDesired(task with { Desired = DesiredTaskState.Running });

        await _worker.ReachesAsync(task, TaskState.Running);
    }

    [Fact]
    public async Task A_container_is_adopted_if_its_create_response_was_lost()
    {
        var task = _worker.NewTask();
        _worker.Engine.AddLocalImage("sim:runs");
        var body = ContainerCreateRequestBuilder.Build(task, WorkerNode.Cluster, "sim:runs", []);
        var created = await _worker.Engine.Containers.CreateAsync(task.ContainerName, body, platform: null, Ct);

        _worker.Run(task);

        Assert.Equal(created.Id, (await _worker.ReachesAsync(task, TaskState.Running)).ContainerId);
        Assert.Single(await _worker.GetContainersAsync());
    }

    [Fact]
    public async Task A_foreign_container_with_the_same_name_is_untouched_and_reported_as_the_cause()
    {
        var task = _worker.NewTask();
        _worker.Engine.AddLocalImage("sim:runs");
        await _worker.Engine.Containers.CreateAsync(
            task.ContainerName,
            new CreateContainerRequest { Image = "sim:runs" },
            platform: null,
            Ct
        );

        _worker.Run(task);

        var status = await _worker.ReachesAsync(task, TaskState.Failed);
        Assert.Contains("is already in use", status.Message);
        Assert.Equal("created", Assert.Single(await _worker.GetContainersAsync()).State);
    }

    [Fact]
    public async Task A_task_waits_for_an_unreachable_engine_and_reports_why()
    {
        var task = _worker.NewTask();
        _worker.Engine.GoDown(withContainers: false);
        _worker.Run(task);
        var waiting = await _worker.SaysAsync(task, o =>
            o.Message.Contains("Cannot connect to Docker", StringComparison.Ordinal)
        );
        Assert.Equal(TaskState.Preparing, waiting.State);

        _worker.Engine.ComeUp();
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Running);
    }

    [Fact]
    public async Task A_task_waits_for_a_hung_engine_and_creates_only_one_container()
    {
        var task = _worker.NewTask();
        _worker.Engine.AddLocalImage("sim:runs");
        _worker.Engine.Gate.Hang();
        _worker.Run(task);
        await _worker.AdvanceUntilAsync(() =>
            _worker.FindStatus(task.Id)?.Message.Contains("did not respond", StringComparison.Ordinal) is true
        );

        _worker.Engine.Gate.Resume();
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Running);

        Assert.Single(await _worker.GetContainersAsync());
    }

    [Fact]
    public async Task A_stop_gives_the_process_its_grace_and_then_kills_it()
    {
        var spec = new ContainerSpec("sim") { StopGracePeriod = TimeSpan.FromSeconds(3) };
        var task = _worker.NewTask("sim:stops-after-1m", spec: spec);
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);
        var before = _worker.Time.GetUtcNow();

        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown });
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Shutdown);

        Assert.Equal(137, _worker.FindStatus(task.Id)?.ExitCode);
        Assert.InRange(_worker.Time.GetUtcNow() - before, TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(4));
    }

    [Fact]
    public async Task A_container_that_vanishes_fails_its_task_and_is_not_recreated()
    {
        var task = _worker.NewTask();
        var runner = _worker.Run(task);
        var running = await _worker.ReachesAsync(task, TaskState.Running);

        await _worker.Engine.Containers.RemoveAsync(running.ContainerId ?? "", force: true, volumes: true, Ct);
        runner.MarkStale();

        var status = await _worker.ReachesAsync(task, TaskState.Failed);
        Assert.True(status.IsContainerGone);
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Empty(await _worker.GetContainersAsync());
    }

    [Theory]
    [InlineData("sim:exit-0-after-5s", TaskState.Complete, 0)]
    [InlineData("sim:exit-3-after-5s", TaskState.Failed, 3)]
    [InlineData("sim:oom-after-5s", TaskState.Failed, 137)]
    public async Task The_exit_status_of_a_process_is_reported(string image, TaskState state, int exitCode)
    {
        var task = _worker.NewTask(image);
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);

        _worker.Time.Advance(TimeSpan.FromSeconds(5));
        runner.MarkStale();

        var status = await _worker.ReachesAsync(task, state);
        Assert.Equal(exitCode, status.ExitCode);
        Assert.Equal(exitCode == 137, status.OomKilled);
    }

    [Fact]
    public async Task A_refused_start_fails_the_task_with_the_engine_message()
    {
        var task = _worker.NewTask("sim:fails-to-start");
        _worker.Run(task);

        Assert.Contains(
            "this simulated image always fails to start",
            (await _worker.ReachesAsync(task, TaskState.Failed)).Message
        );
    }

    [Fact]
    public async Task An_adopted_task_reports_nothing_until_its_container_is_inspected()
    {
        var task = _worker.NewTask(observed: TaskState.Running);
        _worker.Engine.GoDown(withContainers: false);

        _worker.Run(task, new ObservedTaskContainer("c1", ContainerPhase.Running));
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Null(_worker.FindStatus(task.Id));
    }

    [Fact]
    public async Task Removal_deletes_the_container_and_ends_the_runner()
    {
        var task = _worker.NewTask();
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);

        runner.SetDesired(task with { Desired = DesiredTaskState.Remove });
        await _worker.RunnersEndedAsync().WaitAsync(TimeSpan.FromSeconds(30), TimeProvider.System, Ct);

        Assert.True(runner.IsFinished);
        Assert.Empty(await _worker.GetContainersAsync());
    }

    [Fact]
    public async Task After_a_restart_an_ended_task_is_reported_again_only_when_its_container_is_gone()
    {
        var task = _worker.NewTask(desired: DesiredTaskState.Shutdown, observed: TaskState.Failed);
        _worker.Engine.AddLocalImage("sim:exit-3");
        var body = ContainerCreateRequestBuilder.Build(task, WorkerNode.Cluster, "sim:exit-3", []);
        var id = (await _worker.Engine.Containers.CreateAsync(task.ContainerName, body, platform: null, Ct)).Id;
        var runner = _worker.Run(task, new ObservedTaskContainer(id, ContainerPhase.Exited) { ExitCode = 3 });
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Null(_worker.FindStatus(task.Id));

        runner.SetDesired(task with { Desired = DesiredTaskState.Remove });

        Assert.True((await _worker.ReachesAsync(task, TaskState.Failed)).IsContainerGone);
    }

    [Fact]
    public async Task Stopping_the_worker_leaves_containers_running()
    {
        var task = _worker.NewTask();
        _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);

        _worker.StopRunners();
        await _worker.RunnersEndedAsync().WaitAsync(TimeSpan.FromSeconds(30), TimeProvider.System, Ct);

        Assert.Equal("running", Assert.Single(await _worker.GetContainersAsync()).State);
    }

    [Theory]
    [InlineData(true, false, false, true)]
    [InlineData(true, true, false, false)]
    [InlineData(true, false, true, false)]
    [InlineData(false, true, false, true)]
    public async Task A_network_that_must_be_plain_is_joined_only_if_it_is_so_in_the_assignment_and_on_this_node(
        bool mustBePlain,
        bool isAssignedWithOption,
        bool wasMadeWithOption,
        bool runs
    )
    {
        var task = OnNetwork("shop_default") with { PlainNetworks = mustBePlain ? ["shop_default"] : null };
        if (wasMadeWithOption)
        {
            Assign(hasOption: true);
            await _worker.Node.Networks.EnsureAsync(
                "shop_default",
                mustBePlain: false,
                TestContext.Current.CancellationToken
            );
        }

        Assign(isAssignedWithOption);
        _worker.Run(task);

        await _worker.ReachesAsync(task, runs ? TaskState.Running : TaskState.Failed);
        Assert.Equal(runs ? 1 : 0, (await _worker.GetContainersAsync()).Count);

        void Assign(bool hasOption)
        {
            var options = hasOption
                ? new Dictionary<string, string> { ["com.docker.network.bridge.name"] = "br0" }
                : [];
            _worker.Node.Networks.Assign([
                new AssignedNetwork(
                    new Gantry.Model.Networks.NetworkSpec("shop_default") { Options = options },
                    "shop",
                    "10.128.0.0/25",
                    []
                ),
            ]);
        }
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private AssignedTask OnNetwork(string name)
    {
        _worker.Node.Networks.Assign([
            new AssignedNetwork(new Gantry.Model.Networks.NetworkSpec(name), "shop", "10.128.0.0/25", []),
        ]);
        return _worker.NewTask(
            spec: new ContainerSpec("sim:runs") { Networks = [new NetworkAttachment(name, ["web"])] }
        );
    }
}
