using System.Net;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Tasks;

public sealed class NodeTaskReconcilerTests : IAsyncDisposable
{
    private static readonly AssignedNetwork Front = new(new NetworkSpec("shop_front"), "shop", "10.128.0.0/25", []);
    private static readonly AssignedNetwork Back = new(new NetworkSpec("shop_back"), "shop", "10.128.0.128/25", []);

    private readonly WorkerNode _worker = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Assigned_tasks_run_and_unassigned_tasks_are_cleaned_up()
    {
        var (one, two) = (_worker.NewTask(), _worker.NewTask());
        await StartAsync(Full(one, two));
        await _worker.ReachesAsync(one, TaskState.Running);
        await _worker.ReachesAsync(two, TaskState.Running);

        await PostAsync(new Assignments(Term: 1, Version: 2, IsFull: false, [], [one.Id]));

        await ContainsAsync(two);
        await WorkerNode.WaitUntilAsync(() => _worker.Tasks.Find(one.Id) is null);
    }

    [Fact]
    public async Task A_full_assignment_set_stops_tasks_that_it_omits()
    {
        var (one, two) = (_worker.NewTask(), _worker.NewTask());
        await StartAsync(Full(one, two));
        await _worker.ReachesAsync(one, TaskState.Running);
        await _worker.ReachesAsync(two, TaskState.Running);

        await PostAsync(Full(two));

        await ContainsAsync(two);
    }

    [Theory]
    [InlineData(DesiredTaskState.Shutdown)]
    [InlineData(DesiredTaskState.Remove)]
    public async Task A_manager_with_an_older_store_learns_that_a_task_has_ended(DesiredTaskState desired)
    {
        var task = _worker.NewTask();
        await StartAsync(Full(task));
        await _worker.ReachesAsync(task, TaskState.Running);
        await PostAsync(Full(task with { Desired = desired }));
        await _worker.SaysAsync(task, o =>
            o.State == TaskState.Shutdown && o.IsContainerGone == (desired == DesiredTaskState.Remove)
        );
        _worker.Node.Outbox.Acknowledge(_worker.Node.Outbox.TakePending().Mark);

        await PostAsync(Full(task with { Observed = TaskState.Running }));

        await _worker.ReachesAsync(task, TaskState.Shutdown);
    }

    [Fact]
    public async Task A_manager_with_an_older_store_learns_that_a_task_is_running()
    {
        var task = _worker.NewTask();
        await StartAsync(Full(task));
        await _worker.ReachesAsync(task, TaskState.Running);
        _worker.Node.Outbox.Acknowledge(_worker.Node.Outbox.TakePending().Mark);

        await PostAsync(Full(task));

        await _worker.ReachesAsync(task, TaskState.Running);
    }

    [Fact]
    public async Task Secrets_of_a_task_that_ended_while_the_worker_was_offline_are_removed()
    {
        var (gone, known) = (_worker.NewTask(), _worker.NewTask());
        Directory.CreateDirectory(_worker.GetFiles(gone));

        await StartAsync(Full(known));

        await WorkerNode.WaitUntilAsync(() => !Directory.Exists(_worker.GetFiles(gone)));
    }

    [Fact]
    public async Task An_orphaned_container_is_removed_only_after_a_full_assignment_set()
    {
        var (orphan, known) = (_worker.NewTask(), _worker.NewTask());
        await MakeAsync(orphan);
        await StartAsync(new Assignments(Term: 1, Version: 2, IsFull: false, [known], []));
        await _worker.ReachesAsync(known, TaskState.Running);
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(25));
        await ContainsAsync(orphan, known);

        await PostAsync(Full(known));

        await ContainsAsync(known);
    }

    [Fact]
    public async Task The_container_of_another_cluster_is_no_orphan()
    {
        var foreign = _worker.NewTask();
        await MakeAsync(foreign, cluster: "other");
        await MakeAsync(_worker.NewTask());

        await StartAsync(Full());
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(25));

        await ContainsAsync(foreign);
    }

    [Theory]
    [InlineData(30, "stops-after-25s", 25, 0)]
    [InlineData(2, "stops-after-25s", 2, 137)]
    [InlineData(null, "stops-after-25s", 10, 137)]
    public async Task An_orphaned_container_gets_the_grace_period_it_was_created_with(
        int? graceSeconds,
        string image,
        int seconds,
        int exitCode
    )
    {
        var orphan = _worker.NewTask(
            $"sim:{image}",
            spec: new ContainerSpec($"sim:{image}")
            {
                StopGracePeriod = graceSeconds is { } s ? TimeSpan.FromSeconds(s) : null,
            }
        );
        await MakeAsync(orphan);
        var id = Assert.Single(await _worker.GetContainersAsync()).Id;
        var ended = _worker.Engine.Containers.WaitAsync(id, Ct);
        var start = _worker.Time.GetUtcNow();
        await StartAsync(Full());

        await _worker.AdvanceUntilAsync(() => ended.IsCompleted);
        await ContainsAsync();

        Assert.Equal(exitCode, (await ended).ExitCode);
        Assert.InRange(
            _worker.Time.GetUtcNow() - start,
            TimeSpan.FromSeconds(seconds),
            TimeSpan.FromSeconds(seconds + 2)
        );
    }

    [Fact]
    public async Task Containers_without_our_label_are_never_touched()
    {
        var known = _worker.NewTask();
        _worker.Engine.AddLocalImage("sim:runs");
        await _worker.Engine.Containers.CreateAsync(
            "foreign",
            new Gantry.Worker.Docker.Wire.CreateContainerRequest { Image = "sim:runs" },
            platform: null,
            Ct
        );
        await StartAsync(Full(known));
        await _worker.ReachesAsync(known, TaskState.Running);

        await PostAsync(Full());
        await WorkerNode.WaitUntilAsync(() => _worker.Tasks.Find(known.Id) is null);
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(25));

        Assert.Equal(["/foreign"], Assert.Single(await _worker.GetContainersAsync()).Names);
    }

    [Fact]
    public async Task Secrets_of_tasks_that_ended_while_the_worker_was_offline_are_removed()
    {
        _worker.Secrets[(SecretKind.Secret, "key", 1)] = [7];
        var spec = new ContainerSpec("sim:runs")
        {
            Secrets = [new SecretOrConfigMount("key", "/run/secrets/key") { Version = 1 }],
        };
        var (ended, known) = (_worker.NewTask(spec: spec), _worker.NewTask(spec: spec));
        var (left, needed) = (await FileAsync(ended), await FileAsync(known));

        await StartAsync(Full(known));
        await _worker.ReachesAsync(known, TaskState.Running);

        Assert.Equal((false, true), (File.Exists(left), File.Exists(needed)));

        async Task<string?> FileAsync(AssignedTask task) =>
            (await _worker.Node.Files.MountAsync(task, _worker.Node.Self, _worker.Node.Engine, Ct))
                .Mounts.Single()
                .Source;
    }

    [Fact]
    public async Task After_a_restart_running_containers_are_adopted_and_none_is_created()
    {
        var task = _worker.NewTask();
        var id = await MakeAsync(task);
        var makes = 0;
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation is "create container" or "start container" or "stop container" or "pull image")
                Interlocked.Increment(ref makes);
            return null;
        };

        await StartAsync(Full(task with { Observed = TaskState.Running }));

        Assert.Equal(id, (await _worker.ReachesAsync(task, TaskState.Running)).ContainerId);
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(25));
        Assert.Equal(0, makes);
    }

    [Fact]
    public async Task Nothing_is_created_before_the_existing_containers_have_been_listed()
    {
        var task = _worker.NewTask();
        var id = await MakeAsync(task);
        _worker.Engine.GoDown(withContainers: false);
        await StartAsync(Full(task));
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(3));

        _worker.Engine.ComeUp();
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Running);

        Assert.Equal(id, _worker.FindStatus(task.Id)?.ContainerId);
        Assert.Single(await _worker.GetContainersAsync());
    }

    [Fact]
    public async Task A_resync_detects_a_missed_event()
    {
        var task = _worker.NewTask("sim:exit-3-after-5s");
        await StartAsync(Full(task));
        await _worker.ReachesAsync(task, TaskState.Running);

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Failed);
    }

    [Fact]
    public async Task A_quiet_node_lists_its_containers_only_when_a_process_is_gone()
    {
        var task = _worker.NewTask("sim:runs");
        await StartAsync(Full(task));
        await _worker.ReachesAsync(task, TaskState.Running);
        var (lists, resyncs) = (0, 0);
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "list containers")
                Interlocked.Increment(ref lists);
            if (call.Operation == "list networks")
                Interlocked.Increment(ref resyncs);
            return null;
        };

        await _worker.AdvanceUntilAsync(() => Volatile.Read(ref resyncs) >= 4);

        Assert.InRange(Interlocked.Exchange(ref lists, 0), 1, 2);

        Interlocked.Exchange(ref resyncs, 0);
        _worker.Processes.Dead.Add(_worker.Tasks.Find(task.Id)!.Container!.Pid);
        await _worker.AdvanceUntilAsync(() => Volatile.Read(ref resyncs) >= 2);
        Assert.NotEqual(0, Volatile.Read(ref lists));
    }

    [Fact]
    public async Task A_network_is_removed_with_its_last_container_and_not_ten_seconds_later()
    {
        var task = Assert.Single(await RunOnFrontAsync(count: 1));
        Assert.Contains(Front.Spec.Name, await GetNetworksAsync());

        _worker.Node.Networks.Assign([]);
        await PostAsync(new Assignments(Term: 1, Version: 2, IsFull: false, [], [task.Id]) { Networks = [] });

        await WorkerNode.HoldsAsync(async () => !(await GetNetworksAsync()).Contains(Front.Spec.Name));
        Assert.Equal(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero), _worker.Time.GetUtcNow());
    }

    [Fact]
    public async Task Network_removal_is_requested_only_after_its_last_container_is_gone()
    {
        var tasks = await RunOnFrontAsync(count: 8);
        var requested = 0;
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "remove network")
                Interlocked.Increment(ref requested);
            return null;
        };

        _worker.Node.Networks.Assign([]);
        foreach (var task in tasks)
            await PostAsync(new Assignments(Term: 1, Version: 2, IsFull: false, [], [task.Id]) { Networks = [] });

        await WorkerNode.HoldsAsync(async () => !(await GetNetworksAsync()).Contains(Front.Spec.Name));
        Assert.Equal(1, requested);
    }

    [Fact]
    public async Task A_failed_network_removal_is_retried_at_the_next_resync()
    {
        var task = Assert.Single(await RunOnFrontAsync(count: 1));
        var requested = 0;
        _worker.Engine.Gate.Fault = call =>
            call.Operation == "remove network" && Interlocked.Increment(ref requested) == 1
                ? EngineException.CreateRefused(
                    System.Net.HttpStatusCode.Forbidden,
                    call,
                    "network has active endpoints"
                )
                : null;
        _worker.Node.Networks.Assign([]);
        await PostAsync(new Assignments(Term: 1, Version: 2, IsFull: false, [], [task.Id]) { Networks = [] });
        await WorkerNode.WaitUntilAsync(() => Volatile.Read(ref requested) == 1);

        await _worker.AdvanceUntilAsync(() => Volatile.Read(ref requested) > 1);
        await WorkerNode.HoldsAsync(async () => !(await GetNetworksAsync()).Contains(Front.Spec.Name));
    }

    [Fact]
    public async Task A_network_that_is_assigned_again_is_recreated()
    {
        await RunOnFrontAsync(count: 1);
        _worker.Node.Networks.Assign([]);
        await PostAsync(Full());
        await WorkerNode.HoldsAsync(async () => !(await GetNetworksAsync()).Contains(Front.Spec.Name));

        var next = _worker.NewTask(spec: On(Front));
        _worker.Node.Networks.Assign([Front]);
        await PostAsync(Full(next));

        await _worker.ReachesAsync(next, TaskState.Running);
        Assert.Contains(Front.Spec.Name, await GetNetworksAsync());
    }

    [Fact]
    public async Task A_container_on_two_networks_is_registered_as_a_DNS_client_as_soon_as_it_runs()
    {
        var task = _worker.NewTask(spec: On(Front, Back));
        _worker.Node.Networks.Assign([Front, Back]);
        await StartAsync(Full(task));

        await WorkerNode.WaitUntilAsync(() => _worker.Moved.Count > 0);

        var asker = Assert.Single(_worker.Moved[^1]);
        Assert.Equal(["shop_front", "shop_back"], asker.Networks);
        Assert.Equal(["10.128.0.130", "10.128.0.2"], asker.Addresses.Select(a => $"{a}"));
    }

    [Fact]
    public async Task A_container_with_custom_DNS_servers_is_registered_by_its_single_address()
    {
        var task = _worker.NewTask(
            spec: On(Front) with
            {
                Dns = new ContainerDnsSettings { Servers = ["9.9.9.9", "2620:fe::fe"] },
            }
        );
        _worker.Node.Networks.Assign([Front]);
        await StartAsync(Full(task, _worker.NewTask(spec: On(Front))));

        await WorkerNode.WaitUntilAsync(() => _worker.Moved.Any(m => m.Count > 0));

        var asker = Assert.Single(_worker.Moved[^1]);
        Assert.Equal(["shop_front"], asker.Networks);
        Assert.Single(asker.Addresses);
        Assert.Equal(["9.9.9.9:53", "[2620:fe::fe]:53"], asker.Servers.Select(s => $"{s}"));
    }

    [Fact]
    public async Task A_container_with_a_health_check_is_registered_with_its_service()
    {
        var task = _worker.NewTask(spec: On(Front) with { Probes = [new HealthProbe(HealthProbeType.Tcp, 1)] });
        _worker.Node.Networks.Assign([Front]);
        await StartAsync(Full(task));

        await WorkerNode.WaitUntilAsync(() => _worker.Moved.Count > 0);

        Assert.Equal("web", Assert.Single(_worker.Moved[^1]).Service);
    }

    [Fact]
    public async Task The_name_of_a_service_is_that_of_its_only_replica_until_it_is_scaled_up()
    {
        var only = _worker.NewTask(spec: On(Front)) with { IsOnlyReplica = true };
        var client = _worker.NewTask(spec: On(Front)) with { Service = "client" };
        var runners = _worker.Node.Runners;
        _worker.Node.Networks.Assign([Front]);
        await StartAsync(Full(client));
        var other = GetAddress(await _worker.ReachesAsync(client, TaskState.Running));
        _worker.Engine.Gate.Duration = call => TimeSpan.FromSeconds(call.Operation == "start container" ? 1 : 0);

        await _worker.Tasks.PostAsync(new NodeTaskReconcilerMessage.AssignmentsReceived(Full(client, only)), Ct);

        // Only an address that no container is known to have waits for the start.
        await WorkerNode.WaitUntilAsync(() =>
            runners.FindOwnName("web", IPAddress.Parse("10.128.0.99")) is { Addresses: [] }
        );
        Assert.Null(runners.FindOwnName("web", other));
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(only.Id)?.State == TaskState.Running);
        var own = GetAddress(_worker.FindStatus(only.Id)!);
        Assert.Equal([own], runners.FindOwnName("WEB", own)?.Addresses);

        var scaled = Full(client, only with { IsOnlyReplica = false });
        await _worker.Tasks.PostAsync(new NodeTaskReconcilerMessage.AssignmentsReceived(scaled), Ct);
        await WorkerNode.WaitUntilAsync(() => runners.FindOwnName("web", own) is null);

        static IPAddress GetAddress(ObservedTaskStatus status) => IPAddress.Parse(status.Addresses[0].Address);
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private static ContainerSpec On(params AssignedNetwork[] networks) =>
        new("sim:runs") { Networks = [.. networks.Select(n => new NetworkAttachment(n.Spec.Name, []))] };

    private static Assignments Full(params AssignedTask[] tasks) => new(Term: 1, Version: 1, IsFull: true, tasks, []);

    /// <summary>The first tasks of the node, all running.</summary>
    private async Task<AssignedTask[]> RunOnFrontAsync(int count)
    {
        AssignedTask[] tasks = [.. Enumerable.Range(0, count).Select(_ => _worker.NewTask(spec: On(Front)))];
        _worker.Node.Networks.Assign([Front]);
        await StartAsync(Full(tasks));
        foreach (var task in tasks)
            await _worker.ReachesAsync(task, TaskState.Running);
        return tasks;
    }

    private async Task StartAsync(Assignments first)
    {
        await PostAsync(first);
        await _worker.Tasks.StartAsync(Ct);
    }

    private Task PostAsync(Assignments assignments) =>
        _worker.Tasks.PostAsync(new NodeTaskReconcilerMessage.AssignmentsReceived(assignments), Ct).AsTask();

    private async Task<string> MakeAsync(AssignedTask task, string cluster = WorkerNode.Cluster)
    {
        _worker.Engine.AddLocalImage(task.Image);
        var body = ContainerCreateRequestBuilder.Build(task, cluster, task.Image, []);
        var created = await _worker.Engine.Containers.CreateAsync(task.ContainerName, body, platform: null, Ct);
        await _worker.Engine.Containers.StartAsync(created.Id, Ct);
        return created.Id;
    }

    private async Task<List<string>> GetNetworksAsync() =>
        [.. (await _worker.Engine.Networks.ListAsync(EngineObjectFilter.None, Ct)).Select(n => n.Name)];

    private Task ContainsAsync(params AssignedTask[] tasks) =>
        WorkerNode.HoldsAsync(async () =>
            (await _worker.GetContainersAsync())
                .Select(c => c.Labels[GantryObjectLabels.Task])
                .Order()
                .SequenceEqual(tasks.Select(t => t.Id.ToString()).Order())
        );
}
