using Gantry.Manager.Dispatch;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Testing;
using Gantry.Wire;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>Tests that a node receives only the changes that affect it.</summary>
public sealed class NodeAssignmentsTests
{
    private const string Front = "shop_front";
    private const string Back = "shop_back";

    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft();
    private readonly Node _here;
    private readonly Node _there;
    private readonly Service _web;
    private readonly Service _db;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public NodeAssignmentsTests()
    {
        _tx.Put(new ClusterSettings(new SampleObjects().Ids.CreateClusterId(), SampleObjects.Time));
        (_here, _there) = (_samples.Node("n1"), _samples.Node("n2"));
        _tx.Put(_here);
        _tx.Put(_there);
        (_web, _db) = (Service("web", Front, Back), Service("db", Back));
        Run(_web, _here, "10.128.0.2");
        Run(_db, _here, "10.128.0.130");
    }

    [Fact]
    public void Endpoints_are_resent_only_for_networks_that_changed()
    {
        var shared = ClusterWideAssignments.Build(_tx.State);
        var lastSent = NodeAssignments.Build(shared, _here.Id);

        Run(_db, _there, "10.128.64.130");
        var next = NodeAssignments
            .Build(ClusterWideAssignments.Build(_tx.State, shared), _here.Id)
            .ToIncrementalUpdate(lastSent, term: 1, version: 2);

        Assert.NotNull(next?.Networks);
        Assert.Equal([Back, Front], next.Networks.Select(n => n.Spec.Name));
        Assert.Null(next.Networks[1].Services);
        Assert.Equal(
            ["10.128.0.130", "10.128.64.130"],
            (next.Networks[0].Services ?? []).Single(s => s.Service == "db").Replicas.Select(r => r.Address)
        );
        Assert.Empty(next.Tasks);
    }

    [Fact]
    public void Only_changed_or_removed_services_of_a_network_are_resent()
    {
        var first = ClusterWideAssignments.Build(_tx.State);
        Run(_db, _there, "10.128.64.130");
        var second = ClusterWideAssignments.Build(_tx.State, first);
        _tx.Put(_web with { IsRemoved = true });
        var third = ClusterWideAssignments.Build(_tx.State, second);

        var changed = OnBack(first, second);
        var gone = OnBack(second, third);

        Assert.Equal(["shop_db=2"], Describe(changed));
        Assert.Equal(["shop_db=2", "shop_web=1"], Describe(changed.ApplyTo(On(first, Back))));
        Assert.Equal(["shop_web"], gone.GoneServices ?? []);
        Assert.Empty(Describe(gone));
        Assert.Equal(["shop_db=2"], Describe(gone.ApplyTo(On(second, Back))));

        static IEnumerable<string> Describe(AssignedNetwork network) =>
            (network.Services ?? []).Select(s => $"{s.FullName}={s.Replicas.Count}");
    }

    [Fact]
    public void Only_added_or_removed_remote_subnets_are_sent()
    {
        var first = Spread("10.128.0.128/25", "10.128.64.128/25");
        var second = Spread("10.128.0.128/25", "10.128.128.128/25");

        var reported = OnBack(first, second);

        Assert.Equal(["10.128.128.128/25"], reported.Parts);
        Assert.Equal(["10.128.64.128/25"], reported.GoneParts ?? []);
        Assert.Equal(["10.128.0.128/25", "10.128.128.128/25"], reported.ApplyTo(On(first, Back)).Parts);
    }

    [Fact]
    public void A_task_is_stopped_with_the_newest_grace_period_of_its_service()
    {
        var (running, stopping) = (Run(_web, _here, address: null), Run(_web, _here, address: null));
        _tx.Put(stopping with { Desired = DesiredTaskState.Shutdown });
        _tx.Put(
            _web with
            {
                FileSpec = _web.FileSpec with
                {
                    Container = _web.FileSpec.Container with { StopGracePeriod = TimeSpan.FromMinutes(5) },
                },
            }
        );

        var assigned = NodeAssignments.Build(ClusterWideAssignments.Build(_tx.State), _here.Id).Tasks;

        Assert.Equal(TimeSpan.FromMinutes(5), assigned[stopping.Id].Container.StopGracePeriod);
        Assert.Null(assigned[running.Id].Container.StopGracePeriod);
    }

    [Fact]
    public void Changes_on_other_nodes_are_not_sent_to_a_node()
    {
        var lone = Service("lone");
        var shared = ClusterWideAssignments.Build(_tx.State);
        var lastSent = NodeAssignments.Build(shared, _here.Id);

        Run(lone, _there, address: null);
        var later = ClusterWideAssignments.Build(_tx.State, shared);

        Assert.True(lastSent.IsUpToDate(later, _here.Id) && lastSent.HasSameDnsNames(later, _here.Id));
        Assert.False(NodeAssignments.Build(shared, _there.Id).IsUpToDate(later, _there.Id));
        Assert.Null(NodeAssignments.Build(later, _here.Id).ToIncrementalUpdate(lastSent, term: 1, version: 2));
    }

    [Fact]
    public void A_new_service_on_another_node_does_not_wake_a_node()
    {
        var shared = ClusterWideAssignments.Build(_tx.State);
        var lastSent = NodeAssignments.Build(shared, _here.Id);

        Run(Service("lone"), _there, address: null);
        var later = ClusterWideAssignments.Build(_tx.State, shared);

        Assert.True(lastSent.IsUpToDate(later, _here.Id) && lastSent.HasSameDnsNames(later, _here.Id));
    }

    [Fact]
    public void A_task_is_sent_again_when_it_is_no_longer_the_only_replica()
    {
        _tx.Put(_web with { FileSpec = _web.FileSpec with { Replicas = 1 } });
        var shared = ClusterWideAssignments.Build(_tx.State, managers: ["https://m1"]);
        var feed = CreateFeed();
        feed.BuildNextMessage(shared, Ct);

        _tx.Put(_web with { FileSpec = _web.FileSpec with { Replicas = 3 } });
        var update = feed.BuildNextMessage(
            ClusterWideAssignments.Build(_tx.State, shared, ["https://m1"]),
            Ct
        )?.Assignments;

        Assert.False(Assert.Single(update?.Tasks ?? []).IsOnlyReplica);
    }

    [Fact]
    public void Only_a_changed_port_is_sent()
    {
        _tx.Put(
            _web with
            {
                FileSpec = _web.FileSpec with { Ports = [new PublishedPort(Target: 80, Published: 8080)] },
            }
        );
        _tx.Put(_db with { FileSpec = _db.FileSpec with { Ports = [new PublishedPort(Target: 81, Published: 8081)] } });
        var shared = ClusterWideAssignments.Build(_tx.State, managers: ["https://m1"]);
        var feed = CreateFeed();
        feed.BuildNextMessage(shared, Ct);

        Run(_web, _here, "10.128.0.3");
        var update = feed.BuildNextMessage(
            ClusterWideAssignments.Build(_tx.State, shared, ["https://m1"]),
            Ct
        )?.Assignments;

        var routes = update?.Routes ?? update?.Deltas?.Routes?.Inserted.Select(inserted => inserted.Item) ?? [];
        Assert.Equal([8080], routes.Select(route => route.Published));
    }

    [Fact]
    public void A_node_knows_a_new_manager_once_it_has_acknowledged_the_assignments_with_it()
    {
        var feed = CreateFeed();
        var shared = ClusterWideAssignments.Build(_tx.State, managers: ["https://m1"]);
        feed.BuildNextMessage(shared, Ct);

        var update = feed.BuildNextMessage(
            ClusterWideAssignments.Build(_tx.State, shared, ["https://m1", "https://m2"]),
            Ct
        )?.Assignments;

        Assert.Equal(["https://m1", "https://m2"], update?.Managers?.Addresses ?? []);
        Assert.False(feed.KnowsManager("https://m2"));
        feed.Acknowledge(update!.Version);
        Assert.True(feed.KnowsManager("https://m2"));
    }

    [Fact]
    public void A_task_stop_is_sent_to_its_node()
    {
        var task = Run(_web, _here, "10.128.0.3");
        var shared = ClusterWideAssignments.Build(_tx.State);
        var lastSent = NodeAssignments.Build(shared, _here.Id);

        _tx.Put(task with { Desired = DesiredTaskState.Shutdown });
        var later = ClusterWideAssignments.Build(_tx.State, shared);

        Assert.False(lastSent.IsUpToDate(later, _here.Id));
        Assert.Equal(
            [(task.Id, DesiredTaskState.Shutdown)],
            NodeAssignments
                .Build(later, _here.Id)
                .ToIncrementalUpdate(lastSent, term: 1, version: 2)
                ?.Tasks.Select(t => (t.Id, t.Desired))
                ?? []
        );
    }

    [Fact]
    public void DNS_updates_are_throttled_but_task_updates_are_not()
    {
        var time = new ManualTime();
        var throttle = new DnsUpdateThrottle(time);
        var updateBuilder = new AssignmentUpdateBuilder(_here.Id, throttle, time);
        var shared = ClusterWideAssignments.Build(_tx.State);
        Assert.True(updateBuilder.BuildNext(shared, Ct)?.IsFull);
        var others = throttle.ReserveDelay(replicas: 1_000_000);

        Run(_db, _there, "10.128.64.130");
        var added = Run(_web, _here, "10.128.0.3");
        shared = ClusterWideAssignments.Build(_tx.State, shared);
        var task = updateBuilder.BuildNext(shared, Ct);
        var held = updateBuilder.NamesDue;
        time.Advance(TimeSpan.FromSeconds(2));
        var names = updateBuilder.BuildNext(shared, Ct);

        Assert.Equal(TimeSpan.Zero, others);
        Assert.Equal([added.Id], task?.Tasks.Select(t => t.Id) ?? []);
        Assert.Null(task?.Networks);
        Assert.NotNull(held);
        Assert.Equal(2, names?.Networks?[0].Services?.Single(s => s.Service == "db").Replicas.Count);
        Assert.Null(updateBuilder.NamesDue);
        Assert.Null(updateBuilder.BuildNext(shared, Ct));
    }

    [Fact]
    public void A_node_that_reconnects_during_a_DNS_update_receives_its_tasks_first()
    {
        var time = new ManualTime();
        var throttle = new DnsUpdateThrottle(time);
        var updateBuilder = new AssignmentUpdateBuilder(_here.Id, throttle, time);
        throttle.ReserveDelay(replicas: 1_000_000);
        var shared = ClusterWideAssignments.Build(_tx.State);

        var full = updateBuilder.BuildNext(shared, Ct);
        time.Advance(TimeSpan.FromSeconds(2));
        var names = updateBuilder.BuildNext(shared, Ct);

        Assert.True(full is { IsFull: true, Tasks.Count: 2, Networks.Count: 2 });
        Assert.All(full.Networks, n => Assert.Null(n.Services));
        Assert.All(names?.Networks ?? [], n => Assert.NotNull(n.Services));
        Assert.Equal(2, names?.Networks?.Count);
    }

    [Fact]
    public void A_stopping_task_is_notified_when_no_node_routes_to_it_any_more()
    {
        var stopping = _tx.State.GetTasksOnNode(_here.Id).First();
        _tx.Put(_samples.Task(_tx.State.Find(stopping.ServiceId)!, 2, _here.Id, TaskState.Running));
        var (time, isEverywhere) = (new ManualTime(), false);
        var updateBuilder = new AssignmentUpdateBuilder(_here.Id, new DnsUpdateThrottle(time), time, _ => isEverywhere);
        var shared = ClusterWideAssignments.Build(_tx.State);
        updateBuilder.BuildNext(shared, Ct);

        _tx.Put(stopping with { Desired = DesiredTaskState.Shutdown });
        shared = ClusterWideAssignments.Build(_tx.State, shared);
        Assert.True(Assert.Single(updateBuilder.BuildNext(shared, Ct)?.Tasks ?? []).IsAnnounced);
        Assert.True(updateBuilder.IsUpToDate(shared));

        isEverywhere = true;
        Assert.False(updateBuilder.IsUpToDate(shared));
        Assert.False(Assert.Single(updateBuilder.BuildNext(shared, Ct)?.Tasks ?? []).IsAnnounced);
        Assert.Null(updateBuilder.BuildNext(shared, Ct));
    }

    // Other sessions ask from their own threads, at the moment of the same commit.
    [Fact]
    public async Task An_update_still_being_sent_does_not_count_as_applied()
    {
        const int rounds = 20_000;
        var before = ClusterWideAssignments.Build(_tx.State);
        _tx.Put(_tx.State.GetTasksOnNode(_here.Id).First() with { Desired = DesiredTaskState.Shutdown });
        var after = ClusterWideAssignments.Build(_tx.State, before);
        AssignmentUpdateBuilder? current = null;
        var isOver = false;
        var asking = Task.Factory.StartNew(
            () =>
            {
                while (!Volatile.Read(ref isOver))
                {
                    if (Volatile.Read(ref current)?.HasApplied(after, long.MaxValue) == true)
                        return false;
                }

                return true;
            },
            Ct,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

        for (var round = 0; round < rounds && !asking.IsCompleted; round++)
        {
            var updateBuilder = new AssignmentUpdateBuilder(
                _here.Id,
                new DnsUpdateThrottle(TimeProvider.System),
                TimeProvider.System
            );
            updateBuilder.BuildNext(before, Ct);
            updateBuilder.Acknowledge(1);
            Volatile.Write(ref current, updateBuilder);
            updateBuilder.BuildNext(after, Ct);
        }

        Volatile.Write(ref isOver, true);
        Assert.True(await asking);
    }

    [Fact]
    public void A_node_has_applied_a_state_once_it_acknowledged_the_message_with_it()
    {
        var applied = new AppliedRevisionTracker();
        applied.RecordSent(version: 1, revision: 10);
        applied.RecordSent(version: 2, revision: 20);

        Assert.True(applied.Acknowledge(1));
        Assert.False(applied.Acknowledge(1));
        Assert.True(applied.HasApplied(10));
        Assert.False(applied.HasApplied(11) || applied.IsUpToDate);

        applied.Acknowledge(2);
        Assert.True(applied.HasApplied(20) && applied.IsUpToDate);
    }

    private AssignmentUpdateBuilder CreateFeed()
    {
        var hello = new WorkerHello(_here.Id, _here.Name, _here.Address, 0, 0, _here.Facts);
        return new AssignmentUpdateBuilder(_here.Id, new DnsUpdateThrottle(TimeProvider.System), TimeProvider.System)
        {
            Registration = new WorkerRegistration(hello, new AssignedManagers(["https://m1"], IsPromoted: false)),
        };
    }

    /// <summary>Gives the network a subnet on each node.</summary>
    private ClusterWideAssignments Spread(string here, string there)
    {
        _tx.Put(
            SampleObjects.Network(Back) with
            {
                Subnets = new Dictionary<NodeId, string> { [_here.Id] = here, [_there.Id] = there },
            }
        );
        return ClusterWideAssignments.Build(_tx.State);
    }

    /// <returns>Returns the network as it is assigned to the local node.</returns>
    private AssignedNetwork OnBack(ClusterWideAssignments before, ClusterWideAssignments now) =>
        Assert
            .IsType<Assignments>(
                NodeAssignments
                    .Build(now, _here.Id)
                    .ToIncrementalUpdate(NodeAssignments.Build(before, _here.Id), term: 1, version: 2)
            )
            .Networks?[0]
        ?? throw new InvalidOperationException("Nothing was told.");

    private AssignedNetwork On(ClusterWideAssignments shared, string network) =>
        NodeAssignments.Build(shared, _here.Id).Networks.Single(n => n.Spec.Name == network);

    private Service Service(string name, params string[] networks)
    {
        var created = _samples.Service(name);
        var service = created with
        {
            FileSpec = created.FileSpec with
            {
                Container = created.FileSpec.Container with
                {
                    Networks = [.. networks.Select(n => new NetworkAttachment(n, []))],
                },
            },
        };
        _tx.Put(service);
        _tx.Put(SampleObjects.Revision(service.Id, 1) with { Container = service.Container });
        foreach (var network in networks)
            _tx.Put(SampleObjects.Network(network));
        return service;
    }

    private ServiceTask Run(Service service, Node node, string? address)
    {
        var task = _samples.Task(service, 1, node.Id, TaskState.Running);
        task = task with
        {
            Observed = task.Observed with
            {
                Addresses =
                [
                    .. service
                        .Container.Networks.Take(address is null ? 0 : 2)
                        .Select(n => new TaskAddress(n.Network, address ?? "")),
                ],
            },
        };
        _tx.Put(task);
        return task;
    }
}
