using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Endpoints;
using Gantry.Orchestration.Planning.Explaining;
using Gantry.Store;
using Gantry.Wire;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Endpoints;

/// <summary>Tests that only tasks in service get traffic and DNS records.</summary>
public sealed class EndpointsTests
{
    private const string Front = "shop_front";
    private const string Back = "shop_back";

    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft();
    private readonly Node _node;
    private readonly Service _service;

    public EndpointsTests()
    {
        _tx.Put(new ClusterSettings(new SampleObjects().Ids.CreateClusterId(), SampleObjects.Time));
        _node = _samples.Node("n1");
        _tx.Put(_node);
        var created = _samples.Service("web");
        _service = created with
        {
            FileSpec = created.FileSpec with
            {
                Container = created.FileSpec.Container with
                {
                    Networks = [new NetworkAttachment(Front, ["www", "shop"]), new NetworkAttachment(Back, [])],
                },
                Ports = [new PublishedPort(80, 8080)],
            },
        };
        _tx.Put(_service);
    }

    public static TheoryData<TaskState, TaskHealth, DesiredTaskState, bool> Conditions =>
        new()
        {
            { TaskState.Running, TaskHealth.None, DesiredTaskState.Running, true },
            { TaskState.Running, TaskHealth.Healthy, DesiredTaskState.Running, true },
            { TaskState.Running, TaskHealth.Starting, DesiredTaskState.Running, false },
            { TaskState.Running, TaskHealth.Unhealthy, DesiredTaskState.Running, false },
            { TaskState.Running, TaskHealth.Healthy, DesiredTaskState.Shutdown, false },
            { TaskState.Ready, TaskHealth.None, DesiredTaskState.Ready, false },
            { TaskState.Starting, TaskHealth.None, DesiredTaskState.Running, false },
            { TaskState.Complete, TaskHealth.None, DesiredTaskState.Running, false },
            { TaskState.Failed, TaskHealth.Healthy, DesiredTaskState.Running, false },
        };

    [Theory]
    [MemberData(nameof(Conditions))]
    internal void Only_a_replica_in_service_gets_traffic_and_answers_to_the_name(
        TaskState state,
        TaskHealth health,
        DesiredTaskState desired,
        bool isReached
    )
    {
        Replica(1, "10.128.0.2");
        Replica(2, "10.128.0.3", state, health, desired);

        string[] expected = isReached ? ["10.128.0.2", "10.128.0.3"] : ["10.128.0.2"];
        Assert.Equal(expected, Backends());
        Assert.Equal(expected, Answers(Front).Replicas.Select(r => r.Address));
    }

    [Theory]
    [InlineData(false, "10.128.0.2")]
    [InlineData(true, "10.128.0.3")]
    public void In_a_blue_green_release_a_hostname_switches_together_with_the_name_of_the_service(
        bool isSwitched,
        string expected
    )
    {
        var spec = _service.FileSpec with
        {
            Container = _service.Container with { Hostname = "db" },
            Release = new RolloutPolicy { Strategy = ReleaseStrategy.BlueGreen },
        };
        _tx.Put(
            _service with
            {
                FileSpec = spec,
                Revision = 2,
                Rollout = new Rollout(1, 2, SampleObjects.Time)
                {
                    StepReachedAt = isSwitched ? SampleObjects.Time : null,
                },
            }
        );
        foreach (var revision in (int[])[1, 2])
        {
            _tx.Put(SampleObjects.Revision(_service.Id, revision) with { Container = spec.Container });
            _tx.Put(Replica(1, $"10.128.0.{revision + 1}") with { Revision = revision });
        }

        Assert.Equal(expected, Assert.Single(Answers(Front).Replicas).Address);
        Assert.Equal(expected, Assert.Single(Answers(Front).Hostnames ?? []).Address);
    }

    /// <summary>moby#37809.</summary>
    [Fact]
    public void A_paused_replica_gets_traffic_only_if_no_other_can_take_it()
    {
        var first = Replica(1, "10.128.0.2");
        _tx.Put(first with { Observed = first.Observed with { IsPaused = true } });
        Assert.Equal(["10.128.0.2"], Backends());

        Replica(2, "10.128.0.3");

        Assert.Equal(["10.128.0.3"], Backends());
        Assert.Equal(["10.128.0.3"], Answers(Front).Replicas.Select(r => r.Address));
        Assert.Equal("degraded", ServiceExplainer.Explain(_tx.State, _service, SampleObjects.Time).Explanation.State);
    }

    [Fact]
    public void A_range_of_ports_is_shown_as_a_range()
    {
        var spec = _service.FileSpec with
        {
            Ports =
            [
                new PublishedPort(80, 80),
                .. Enumerable.Range(0, 3).Select(i => new PublishedPort(81 + i, 81 + i, "udp")),
                new PublishedPort(84, 90, "udp"),
            ],
        };

        Assert.Equal(["80->80/tcp", "81-83->81-83/udp", "90->84/udp"], PublishedPortFormatter.Format(_service, spec));
    }

    [Fact]
    public void A_name_has_the_ports_on_which_its_containers_listen()
    {
        var spec = _service.FileSpec;
        _tx.Put(
            _service with
            {
                FileSpec = spec with
                {
                    Ports = [new PublishedPort(80, 8080), new PublishedPort(80, 8081) { Name = "http" }],
                    Container = spec.Container with
                    {
                        HostPorts = [new PublishedPort(53, 53, "udp", PublishMode.Host)],
                        Expose = ["80", "9100", "7000-7002/udp"],
                    },
                },
            }
        );

        Assert.Equal(
            [new ContainerPort(53, "udp"), new ContainerPort(80, "tcp", "http"), new ContainerPort(9100, "tcp")],
            Answers(Front).Ports
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_halted_update_the_old_tasks_keep_their_port_unless_another_service_needs_it(bool isNeeded)
    {
        Replica(1, "10.128.0.2");
        _tx.Put(SampleObjects.Revision(_service.Id, _service.Revision) with { FileSpec = _service.FileSpec });
        _tx.Put(
            _service with
            {
                Revision = _service.Revision + 1,
                HaltedRevision = _service.Revision + 1,
                FileSpec = _service.FileSpec with { Ports = [] },
            }
        );
        var other = _samples.Service("other");
        _tx.Put(isNeeded ? other with { FileSpec = other.FileSpec with { Ports = _service.FileSpec.Ports } } : other);

        var route = Assert.Single(GetRoutes(_node));

        Assert.Equal((8080, isNeeded ? "other" : "web"), (route.Published, route.Service));
    }

    [Fact]
    public void An_unhealthy_replica_is_withdrawn_until_it_recovers()
    {
        var task = Replica(1, "10.128.0.2", health: TaskHealth.Healthy);

        _tx.Put(task with { Observed = task.Observed with { Health = TaskHealth.Unhealthy } });
        var (sick, unnamed) = (Backends(), Answers(Front).Replicas);
        _tx.Put(task);

        Assert.Empty(sick);
        Assert.Empty(unnamed);
        Assert.Equal(["10.128.0.2"], Backends());
    }

    [Fact]
    public void A_service_resolves_by_its_container_name_and_by_link_aliases()
    {
        _tx.Put(_service with { FileSpec = _service.FileSpec with { ContainerName = "my-web" } });
        var linking = _samples.Service("linking");
        _tx.Put(
            linking with
            {
                FileSpec = linking.FileSpec with
                {
                    Container = linking.FileSpec.Container with { Networks = [new NetworkAttachment(Back, [])] },
                    Links =
                    [
                        new ServiceLink("web", "web"),
                        new ServiceLink("web", "site"),
                        new ServiceLink("linking", "me"),
                    ],
                },
            }
        );

        Assert.Equal(["www", "shop", "my-web"], Answers(Front).Aliases);
        Assert.Equal(
            ["my-web", "site"],
            ServiceRoutingTables.Build(_tx.State).Names.GetEndpoints(Back).Single(s => s.Service == "web").Aliases
        );
    }

    [Fact]
    public void A_published_port_is_listed_even_without_backends()
    {
        var route = Assert.Single(GetRoutes(_node));

        Assert.Equal(("shop", "web", 8080, "tcp"), (route.Stack, route.Service, route.Published, route.Protocol));
        Assert.Empty(route.Backends);
    }

    [Fact]
    public void A_published_port_routes_to_the_target_port_of_replicas_on_all_nodes()
    {
        var other = _samples.Node("n2") with { Index = 1 };
        _tx.Put(other);
        Replica(1, "10.128.0.2");
        _tx.Put(Replica(2, "10.128.64.2") with { NodeId = other.Id });

        Assert.Equal(
            [new("10.128.0.2", 80), new("10.128.64.2", 80, IsRemote: true)],
            Assert.Single(GetRoutes(_node)).Backends
        );
        Assert.Equal(
            [new("10.128.0.2", 80, IsRemote: true), new("10.128.64.2", 80)],
            Assert.Single(GetRoutes(other)).Backends
        );
    }

    [Fact]
    public void A_replica_that_others_cannot_reach_is_published_by_its_own_node_only()
    {
        var other = _samples.Node("n2") with { Index = 1 };
        _tx.Put(other);
        Replica(1, "172.30.0.2");
        _tx.Put(Replica(2, "10.128.64.2") with { NodeId = other.Id });
        _tx.Put(other with { State = NodeState.Suspected });

        Assert.Equal([new("172.30.0.2", 80)], Assert.Single(GetRoutes(_node)).Backends);
        Assert.Equal([new("10.128.64.2", 80)], Assert.Single(GetRoutes(other)).Backends);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_stopped_or_removed_service_publishes_nothing(bool isStopped, bool isRemoved)
    {
        Replica(1, "10.128.0.2");

        _tx.Put(_service with { IsStopped = isStopped, IsRemoved = isRemoved });

        Assert.Empty(GetRoutes(_node));
    }

    [Fact]
    public void Each_network_has_its_own_aliases_and_addresses()
    {
        var task = Replica(1, "10.128.0.2");
        _tx.Put(
            task with
            {
                Observed = task.Observed with
                {
                    Addresses = [new TaskAddress(Front, "10.128.0.2"), new TaskAddress(Back, "10.128.0.130")],
                },
            }
        );

        var (front, back) = (Answers(Front), Answers(Back));

        Assert.Equal(["www", "shop"], front.Aliases);
        Assert.Empty(back.Aliases);
        Assert.Equal(("1", "10.128.0.2"), (front.Replicas[0].Slot, front.Replicas[0].Address));
        Assert.Equal(["10.128.0.130"], back.Replicas.Select(r => r.Address));
    }

    [Fact]
    public void A_service_is_not_listed_on_networks_it_has_not_joined()
    {
        Replica(1, "10.128.0.2");

        Assert.Empty(ServiceRoutingTables.Build(_tx.State).Names.GetEndpoints("shop_other"));
    }

    [Fact]
    public void A_global_services_replicas_are_named_by_their_nodes()
    {
        _tx.Put(Replica(1, "10.128.0.2") with { Slot = 0 });

        Assert.Equal("n1", Answers(Front).Replicas[0].Slot);
    }

    [Fact]
    public void Unchanged_endpoints_reuse_the_same_object_and_changed_ones_do_not()
    {
        var other = _samples.Service("other");
        _tx.Put(
            other with
            {
                FileSpec = other.FileSpec with
                {
                    Container = other.FileSpec.Container with { Networks = [new NetworkAttachment(Back, [])] },
                },
            }
        );
        var task = Replica(1, "10.128.0.2");
        var before = ServiceRoutingTables.Build(_tx.State);

        Replica(2, "10.128.0.3", TaskState.Preparing);
        _tx.Put(_node with { Usage = new NodeResourceUsage(0.5, 0) });
        var unchanged = ServiceRoutingTables.Build(_tx.State, before);
        _tx.Put(task with { Desired = DesiredTaskState.Shutdown });
        var changed = ServiceRoutingTables.Build(_tx.State, unchanged);

        Assert.Same(before.Names.GetEndpoints(Front), unchanged.Names.GetEndpoints(Front));
        Assert.NotSame(before.Names.GetEndpoints(Front), changed.Names.GetEndpoints(Front));
        Assert.Same(before.Names.GetEndpoints(Back), changed.Names.GetEndpoints(Back));
        Assert.Empty(changed.Names.GetEndpoints(Front)[0].Replicas);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_with_its_engine_down_keeps_its_endpoints_unless_its_tasks_were_never_observed(bool isUnseen)
    {
        Replica(1, "10.128.0.2");

        _tx.Put(_node with { State = NodeState.EngineDown, EngineProblem = "it hangs", HasUnseenTasks = isUnseen });

        Assert.Equal(isUnseen ? [] : ["10.128.0.2"], Answers(Front).Replicas.Select(r => r.Address));
    }

    [Theory]
    [InlineData(NodeState.Suspected)]
    [InlineData(NodeState.Down)]
    internal void A_node_that_falls_silent_takes_its_addresses_along_if_another_replica_serves(NodeState state)
    {
        Replica(1, "10.128.0.2");
        var other = AddReplicaOnOtherNode(2);
        var before = ServiceRoutingTables.Build(_tx.State);

        _tx.Put(_node with { State = state });
        var silent = ServiceRoutingTables.Build(_tx.State, before);
        var backends = Assert.Single(GetRoutes(other)).Backends;
        _tx.Put(_node);
        var back = ServiceRoutingTables.Build(_tx.State, silent);

        Assert.Equal(["10.128.64.2"], silent.Names.GetEndpoints(Front)[0].Replicas.Select(r => r.Address));
        Assert.Equal(["10.128.64.2"], backends.Select(b => b.Address));
        Assert.Equal(["10.128.0.2", "10.128.64.2"], back.Names.GetEndpoints(Front)[0].Replicas.Select(r => r.Address));
    }

    [Theory]
    [InlineData(NodeState.Suspected, false)]
    [InlineData(NodeState.Down, false)]
    [InlineData(NodeState.Down, true)]
    [InlineData(NodeState.EngineDown, true)]
    [InlineData(NodeState.Ready, true)]
    internal void The_last_replica_keeps_its_name_and_port_while_its_node_is_silent(NodeState state, bool isLost)
    {
        _tx.Put(Replica(1, "10.128.0.2") with { LostAt = isLost ? SampleObjects.Time : null });
        var other = AddReplicaOnOtherNode(2, TaskHealth.Unhealthy);
        _tx.Put(_samples.Task(_service, 1, state: TaskState.Pending));

        _tx.Put(_node with { State = state });

        Assert.Equal(["10.128.0.2"], Answers(Front).Replicas.Select(r => r.Address));
        Assert.Equal([new("10.128.0.2", 80, IsRemote: true)], Assert.Single(GetRoutes(other)).Backends);
    }

    [Fact]
    public void A_lost_replica_gets_no_traffic_once_its_replacement_starts()
    {
        _tx.Put(Replica(1, "10.128.0.2") with { LostAt = SampleObjects.Time });
        _tx.Put(_node with { State = NodeState.Down });

        var other = AddReplicaOnOtherNode(1, TaskHealth.Starting);

        Assert.Empty(Answers(Front).Replicas);
        Assert.Empty(Assert.Single(GetRoutes(other)).Backends);
    }

    [Fact]
    public void The_last_replica_is_withdrawn_when_its_node_returns_without_knowing_what_runs()
    {
        Replica(1, "10.128.0.2");
        _tx.Put(_node with { State = NodeState.Down });
        var silent = ServiceRoutingTables.Build(_tx.State);

        _tx.Put(_node with { State = NodeState.EngineDown, HasUnseenTasks = true });

        Assert.Single(silent.Names.GetEndpoints(Front)[0].Replicas);
        Assert.Empty(ServiceRoutingTables.Build(_tx.State, silent).Names.GetEndpoints(Front)[0].Replicas);
    }

    [Theory]
    [InlineData("db-{{.Task.Slot}}", "db-1 10.128.0.2, db-2 10.128.64.2")]
    [InlineData("db", "db 10.128.64.2")]
    public void A_hostname_that_only_a_task_on_a_silent_node_has_stays(string hostname, string expected)
    {
        var container = _service.Container with { Hostname = hostname };
        _tx.Put(_service with { FileSpec = _service.FileSpec with { Container = container } });
        _tx.Put(SampleObjects.Revision(_service.Id, _service.Revision) with { Container = container });
        Replica(1, "10.128.0.2");
        AddReplicaOnOtherNode(2);

        _tx.Put(_node with { State = NodeState.Suspected });

        Assert.Equal(
            expected,
            string.Join(", ", (Answers(Front).Hostnames ?? []).Select(h => $"{h.Slot} {h.Address}"))
        );
    }

    [Fact]
    public void A_service_named_like_its_host_is_reached_by_its_peers_but_not_from_outside_while_it_starts()
    {
        _tx.Put(
            _service with
            {
                FileSpec = _service.FileSpec with { Container = _service.Container with { Hostname = _service.Name } },
            }
        );
        Replica(1, "10.128.0.2", health: TaskHealth.Starting);
        Assert.Equal("10.128.0.2", Assert.Single(Answers(Front).Replicas).Address);
        Assert.Empty(Backends());

        AddReplicaOnOtherNode(2);
        Assert.Equal("10.128.64.2", Assert.Single(Answers(Front).Replicas).Address);
    }

    private Node AddReplicaOnOtherNode(int slot, TaskHealth health = TaskHealth.None)
    {
        var other = _samples.Node("n2") with { Index = 1 };
        _tx.Put(other);
        _tx.Put(Replica(slot, "10.128.64.2", health: health) with { NodeId = other.Id });
        return other;
    }

    private List<string> Backends() => [.. Assert.Single(GetRoutes(_node)).Backends.Select(b => b.Address)];

    private IReadOnlyList<AssignedPortRoute> GetRoutes(Node node) =>
        ServiceRoutingTables.Build(_tx.State).Ports.GetForNode(node.Id);

    private ServiceNetworkEndpoints Answers(string network) =>
        Assert.Single(ServiceRoutingTables.Build(_tx.State).Names.GetEndpoints(network));

    private ServiceTask Replica(
        int slot,
        string address,
        TaskState state = TaskState.Running,
        TaskHealth health = TaskHealth.None,
        DesiredTaskState desired = DesiredTaskState.Running
    )
    {
        var task = _samples.Task(_service, slot, _node.Id, state) with { Desired = desired };
        task = task with
        {
            Observed = task.Observed with { Health = health, Addresses = [new TaskAddress(Front, address)] },
        };
        _tx.Put(task);
        return task;
    }
}
