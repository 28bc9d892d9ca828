using System.Net;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Nodes.Platform;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Session;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker.Session;

public sealed class WorkerSessionTests : IAsyncDisposable
{
    private static readonly AssignedNetwork Front = new(
        new NetworkSpec("shop_front"),
        "shop",
        "10.128.0.0/25",
        [new ServiceNetworkEndpoints("shop", "web", [], [new ReplicaAddress("1", "10.128.0.2")])]
    );

    private readonly ScriptedLink _link = new();
    private readonly WorkerNode _worker = new();
    private readonly DnsServer _dns;
    private readonly EngineWatcher _watch;
    private readonly ServiceDiscoveryReconciler _discovery;
    private readonly MeshReconciler _mesh;
    private readonly ImageGarbageCollector _images;

    private readonly IngressProcessSupervisor _ingress;

    private readonly ManagerContactTracker _contact;
    private readonly WorkerSession _session;
    private readonly WorkerStateFiles _stateFiles = new(
        "/none",
        machineFolder: null,
        TimeProvider.System,
        NullLogger<WorkerStateFiles>.Instance
    );
    private NodeResourceUsage _busy = NodeResourceUsage.None;

    public WorkerSessionTests()
    {
        _contact = _worker.Node.Contact;
        var identity = new WorkerIdentity(IdGenerator.CreateSeeded(5).CreateNodeId(), "n1", "127.0.0.1")
        {
            Process = "this process",
        };
        _dns = new DnsServer(
            new DnsSettings(Loopback: null, "/none"),
            () => [],
            _worker.Time,
            new Random(1),
            NullLogger<DnsServer>.Instance
        );
        var ports = new PortRouteReconciler("test", NullLogger<PortRouteReconciler>.Instance);
        _discovery = new ServiceDiscoveryReconciler(
            _dns,
            new LinuxHostNetwork(_worker.Time, NullLoggerFactory.Instance),
            ports,
            _worker.Node.Published,
            _ => { },
            _worker.Time,
            NullLogger<ServiceDiscoveryReconciler>.Instance
        );
        _worker.Learning = _discovery.Follow;
        _mesh = new MeshReconciler(
            identity.Id,
            new MeshInterface("gantrytest", key: null, TimeProvider.System),
            () => _discovery.Networks,
            () => new TaskCompletionSource().Task,
            _discovery.Follow,
            _worker.Time,
            NullLogger<MeshReconciler>.Instance
        );
        _watch = new EngineWatcher(_worker.Node, _worker.Tasks, _worker.Time, NullLogger<EngineWatcher>.Instance);
        _images = new ImageGarbageCollector(
            _worker.Engine,
            _worker.Node.Images.Catalog,
            _worker.Pulled,
            new RegistryImageCheck(
                _worker.Engine,
                (_, _, _) => Task.FromResult<EngineRegistryAuth?>(null),
                _worker.Time
            ),
            _ => null,
            _worker.Time,
            NullLogger<ImageGarbageCollector>.Instance
        );

        _ingress = new IngressProcessSupervisor(
            new IngressListenerSettings(null, null),
            new IngressRuntimeFolder("/none"),
            "/none",
            new IngressSecretResolver((_, _, _, _) => Task.FromResult<SecretValue?>(null)),
            _worker.Time,
            NullLogger<IngressProcessSupervisor>.Instance
        );

        var collector = new NodeStatusCollector(
            _worker.Node,
            _watch,
            new NodeImageWatcher(
                _worker.Engine,
                _worker.Node.Images.Catalog,
                _worker.Time,
                NullLogger<NodeImageWatcher>.Instance
            ),
            () => _busy,
            () => [],
            () => [],
            _worker.Time
        );
        var secrets = new SavedSecretStore(
            _stateFiles.Secrets,
            (_, _, _, _) => Task.FromResult<SecretValue?>(null),
            _contact,
            _worker.Time
        );
        var remover = new AssignedVolumeRemover(
            _worker.Node.Volumes,
            _worker.Time,
            NullLogger<AssignedVolumeRemover>.Instance
        );
        _session = new WorkerSession(
            _link,
            identity,
            _worker.Node,
            new AssignmentApplier(
                _worker.Node.Networks,
                _worker.Node.Volumes,
                _worker.Tasks,
                _discovery,
                _mesh,
                _ingress,
                _images,
                remover,
                secrets,
                _stateFiles
            ),
            remover,
            collector,
            new NodeStatusReporter(
                _link,
                identity,
                _worker.Node.Engine,
                _worker.Node.Networks,
                _worker.Node.Volumes,
                _discovery,
                _mesh,
                _ingress,
                collector,
                _stateFiles,
                _worker.Time
            ),
            new NodeCommandServer(
                _link,
                identity.Id,
                new NodeCommandTable(),
                refusesOperations: false,
                NullLogger<NodeCommandServer>.Instance
            ),
            _stateFiles,
            _worker.Time,
            NullLogger<WorkerSession>.Instance
        );
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_unreachable_manager_is_retried_every_second_until_it_is_back()
    {
        _link.Problem = "Nobody listens.";
        await _session.StartAsync(Ct);
        await _worker.AdvanceUntilAsync(() => _link.Hellos == 4);
        Assert.Equal(0, _link.Heartbeats);

        _link.Problem = null;
        await _worker.AdvanceUntilAsync(() => _link.Heartbeats > 0);

        Assert.Equal(5, _link.Hellos);
    }

    [Fact]
    public async Task A_broken_connection_is_reestablished_without_affecting_tasks()
    {
        await StartAsync();
        var task = _worker.NewTask();
        _link.Send(Full(task));
        await _worker.AdvanceUntilAsync(() => FindReportedState(task) == TaskState.Running);

        _link.Break("The cable was cut.");
        await _worker.AdvanceUntilAsync(() => _link.Hellos == 2);
        _link.Send(Full(task));
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Equal("running", Assert.Single(await _worker.GetContainersAsync()).State);
        Assert.Equal("this process", _link.Hello?.Process);
    }

    [Fact]
    public async Task A_report_that_was_not_stored_is_sent_again()
    {
        var fails = 2;
        _link.Storing = _ =>
            fails-- > 0 ? throw new WorkerConnectionException("The disk is full.") : Task.CompletedTask;
        await StartAsync();
        var task = _worker.NewTask();

        _link.Send(Full(task));
        await _worker.AdvanceUntilAsync(() => FindReportedState(task) == TaskState.Running);

        Assert.Equal(3, _link.Hellos);
    }

    [Fact]
    public async Task A_broken_connection_is_reestablished_even_if_a_call_on_the_old_one_hangs()
    {
        var isStoring = false;
        _link.Storing = _ =>
        {
            // Block only this call. Another blocked call would hang the test's cleanup, because the clock is not
            // advancing.
            _link.Storing = _ => Task.CompletedTask;
            isStoring = true;
            return new TaskCompletionSource().Task;
        };
        await StartAsync();
        _link.Send(Full(_worker.NewTask()));
        await _worker.AdvanceUntilAsync(() => isStoring);

        _link.Break("The cable was cut.");

        await _worker.AdvanceUntilAsync(() => _link.Hellos == 2);
    }

    [Fact]
    public async Task Changes_made_while_a_report_is_being_stored_go_in_the_next_report()
    {
        var task = _worker.NewTask("sim:exit-3-after-5s");
        var storing = new TaskCompletionSource();
        var isStoring = false;
        _link.Storing = report =>
        {
            if (report.Tasks.All(t => t.Observed.State != TaskState.Running))
                return Task.CompletedTask;
            isStoring = true;
            return storing.Task;
        };
        await StartAsync();
        _link.Send(Full(task));
        await _worker.AdvanceUntilAsync(() => isStoring);

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Failed);
        storing.SetResult();

        await _worker.AdvanceUntilAsync(() => FindReportedState(task) == TaskState.Failed);
    }

    [Fact]
    public async Task Messages_from_an_earlier_leader_are_ignored()
    {
        _link.Term = 7;
        await StartAsync();
        var (old, current) = (_worker.NewTask(), _worker.NewTask());

        _link.Send(Full(old));
        _link.Send(
            Full(current) with
            {
                Assignments = new Assignments(Term: 7, Version: 1, IsFull: true, [current], []),
            }
        );
        await _worker.AdvanceUntilAsync(() => FindReportedState(current) == TaskState.Running);

        Assert.Null(_worker.Tasks.Find(old.Id));
    }

    [Fact]
    public async Task Heartbeats_come_every_second()
    {
        await StartAsync();
        await WorkerNode.WaitUntilAsync(() => _link.Heartbeats == 1);

        await ExpectHeartbeatsAsync(10, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task A_new_heartbeat_interval_applies_from_the_next_heartbeat()
    {
        await StartAsync();
        await WorkerNode.WaitUntilAsync(() => _link.Heartbeats == 1);

        var previous = TimeSpan.FromSeconds(1);
        foreach (var interval in new[] { TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(1) })
        {
            _link.HeartbeatEvery = interval;
            await ExpectHeartbeatsAsync(1, previous);
            await WorkerNode.WaitUntilAsync(() => _contact.HeartbeatEvery == interval);
            await ExpectHeartbeatsAsync(3, interval);
            previous = interval;
        }
    }

    [Fact]
    public async Task Node_usage_is_reported_every_ten_seconds()
    {
        await StartAsync();
        await _worker.AdvanceUntilAsync(() => _link.Node is not null);

        _busy = NodeResourceUsage.None with { CpuShare = 0.5 };
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(9));
        Assert.Equal(0, _link.Node?.Usage.CpuShare);

        await _worker.AdvanceAsync(TimeSpan.FromSeconds(4));
        await WorkerNode.WaitUntilAsync(() => _link.Node?.Usage.CpuShare == 0.5);
    }

    [Fact]
    public async Task Node_property_changes_are_reported_at_the_next_poll()
    {
        await StartAsync();
        await _worker.AdvanceUntilAsync(() => _link.Node is not null);

        await _worker.Engine.Networks.CreateAsync(
            new CreateNetworkRequest("theirs")
            {
                Addressing = new NetworkIpamConfig { Config = [new IpamAddressPool("10.55.78.0/24")] },
            },
            Ct
        );
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(4));

        await WorkerNode.WaitUntilAsync(() => _link.Node?.ForeignRanges?.Contains("10.55.78.0/24") == true);
    }

    [Fact]
    public async Task A_gap_in_the_assignments_begins_a_new_session()
    {
        await StartAsync();
        await _worker.AdvanceUntilAsync(() => _link.Hellos == 1);
        _link.Send(Full());
        _link.Send(
            new ManagerToWorkerMessage(Assignments: new Assignments(Term: 1, Version: 2, IsFull: false, [], []))
        );
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(3));
        Assert.Equal(1, _link.Hellos);

        _link.Send(
            new ManagerToWorkerMessage(Assignments: new Assignments(Term: 1, Version: 4, IsFull: false, [], []))
        );

        await _worker.AdvanceUntilAsync(() => _link.Hellos == 2);
    }

    [Fact]
    public async Task An_unresponsive_engine_is_reported_immediately()
    {
        await StartAsync();
        await _watch.StartAsync(Ct);
        await _worker.AdvanceUntilAsync(() => _link.Node is { EngineProblem: null });

        _worker.Engine.GoDown(withContainers: true);
        await _worker.AdvanceUntilAsync(() => _watch.Problem is not null);

        // Wait without advancing the clock.
        await WorkerNode.WaitUntilAsync(() => _link.Node is { EngineProblem: not null });
    }

    [Fact]
    public async Task DNS_names_follow_updates_from_the_manager()
    {
        await StartAsync();
        _link.Send(
            new ManagerToWorkerMessage(
                Assignments: new Assignments(Term: 1, Version: 1, IsFull: true, [], []) { Networks = [Front] }
            )
        );

        await WorkerNode.WaitUntilAsync(() => _dns.Names.Owns(IPAddress.Parse("10.128.0.2")));
    }

    [Fact]
    public async Task DNS_names_on_an_external_network_use_the_range_reported_by_the_engine()
    {
        var created = new NetworkIpamConfig { Config = [new IpamAddressPool("10.55.77.0/24")] };
        await _worker.Engine.Networks.CreateAsync(new CreateNetworkRequest("ext") { Addressing = created }, Ct);
        await StartAsync();
        var network = new AssignedNetwork(new NetworkSpec("ext", External: true), null, null, []);

        _link.Send(
            new ManagerToWorkerMessage(
                Assignments: new Assignments(Term: 1, Version: 1, IsFull: true, [], []) { Networks = [network] }
            )
        );

        await WorkerNode.WaitUntilAsync(() => _dns.Names.Owns(IPAddress.Parse("10.55.77.2")));

        // The manager sends the network again, without knowing its range.
        _link.Send(
            new ManagerToWorkerMessage(
                Assignments: new Assignments(Term: 1, Version: 2, IsFull: false, [], []) { Networks = [network, Front] }
            )
        );

        await WorkerNode.WaitUntilAsync(() => _dns.Names.Owns(IPAddress.Parse("10.128.0.2")));
        Assert.True(_dns.Names.Owns(IPAddress.Parse("10.55.77.2")));
    }

    [Fact]
    public async Task Endpoints_of_a_network_are_kept_when_an_update_omits_them()
    {
        await StartAsync();
        var back = new AssignedNetwork(
            new NetworkSpec("shop_back"),
            "shop",
            "10.128.0.128/25",
            [new ServiceNetworkEndpoints("shop", "db", [], [new ReplicaAddress("1", "10.128.0.130")])]
        );
        _link.Send(
            new ManagerToWorkerMessage(
                Assignments: new Assignments(Term: 1, Version: 1, IsFull: true, [], []) { Networks = [Front] }
            )
        );
        await WorkerNode.WaitUntilAsync(() => _dns.Names.Owns(IPAddress.Parse("10.128.0.2")));

        _link.Send(
            new ManagerToWorkerMessage(
                Assignments: new Assignments(Term: 1, Version: 2, IsFull: false, [], [])
                {
                    Networks = [Front with { Services = null }, back],
                }
            )
        );

        await WorkerNode.WaitUntilAsync(() => _dns.Names.Owns(IPAddress.Parse("10.128.0.130")));
        Assert.True(_dns.Names.Owns(IPAddress.Parse("10.128.0.2")));
    }

    public async ValueTask DisposeAsync()
    {
        await _session.StopAsync(CancellationToken.None);
        _session.Dispose();

        _images.Dispose();
        _watch.Dispose();
        _ingress.Dispose();
        _discovery.Dispose();
        _mesh.Dispose();
        _dns.Dispose();

        _stateFiles.Dispose();
        await _worker.DisposeAsync();
    }

    private static ManagerToWorkerMessage Full(params AssignedTask[] tasks) =>
        new(Assignments: new Assignments(Term: 1, Version: 1, IsFull: true, tasks, []));

    private TaskState? FindReportedState(AssignedTask task) =>
        _link.Reports.SelectMany(r => r.Tasks).LastOrDefault(t => t.Id == task.Id)?.Observed.State;

    // The clock stands still until each heartbeat has arrived, so the result does not depend on the load of the machine.
    private async Task ExpectHeartbeatsAsync(int count, TimeSpan interval)
    {
        var step = TimeSpan.FromMilliseconds(100);
        foreach (var before in Enumerable.Range(_link.Heartbeats, count))
        {
            await _worker.AdvanceAsync(interval - step);
            Assert.Equal(before, _link.Heartbeats);
            await _worker.AdvanceAsync(step);
            await WorkerNode.WaitUntilAsync(() => _link.Heartbeats == before + 1);
        }
    }

    private async Task StartAsync()
    {
        await _worker.Tasks.StartAsync(Ct);
        await _session.StartAsync(Ct);
    }
}
