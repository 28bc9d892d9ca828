using Gantry.Model.Ingress;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Endpoints;
using Gantry.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Endpoints;

/// <summary>Each node's ingress knows all routes, and of the tasks those that it reaches.</summary>
public sealed class NodeIngressConfigsTests
{
    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft();
    private readonly Node _node;
    private readonly Service _service;
    private ServiceRoutingTables? _tables;

    public NodeIngressConfigsTests()
    {
        _tx.Put(new ClusterSettings(new SampleObjects().Ids.CreateClusterId(), SampleObjects.Time));
        _node = _samples.Node("n1");
        _tx.Put(_node);
        var created = _samples.Service("web");
        _service = created with
        {
            FileSpec = created.FileSpec with { Ingress = [new IngressRoute(80) { Hosts = ["a.test"] }] },
        };
        _tx.Put(_service);
        _tx.Put(_samples.Service("without"));
    }

    [Fact]
    public void Only_tasks_in_service_get_requests()
    {
        Replica(1, "10.128.0.2", TaskHealth.Healthy);
        Replica(2, "10.128.0.3", TaskHealth.Starting);

        var service = Assert.Single(Config().Services);

        Assert.Equal(
            (_service.FullName, "a.test", "10.128.0.2"),
            (service.FullName, service.Routes[0].Hosts[0], Assert.Single(service.Backends))
        );
    }

    [Fact]
    public void A_service_without_tasks_keeps_its_route() => Assert.Empty(Assert.Single(Config().Services).Backends);

    [Fact]
    public void A_node_can_opt_out_and_the_load_of_nodes_changes_nothing()
    {
        var before = Routes();
        _tx.Put(_node with { Usage = new NodeResourceUsage(0.5, 5) });
        Assert.Same(before.Mark, Routes().Mark);

        _tx.Put(_node with { Labels = new Dictionary<string, string> { [NodeIngressConfigs.NodeLabel] = "false" } });

        Assert.NotSame(before.Mark, Routes().Mark);
        Assert.Empty(Config().Services);
    }

    [Fact]
    public void An_old_task_keeps_its_port_and_protocol_while_an_update_changes_them()
    {
        Replica(1, "10.128.0.2", TaskHealth.Healthy);
        _tx.Put(SampleObjects.Revision(_service.Id, _service.Revision) with { FileSpec = _service.FileSpec });
        var route = _service.FileSpec.Ingress[0] with { Port = 443, BackendTls = new BackendTlsPolicy() };
        _tx.Put(
            _service with
            {
                Revision = _service.Revision + 1,
                FileSpec = _service.FileSpec with { Ingress = [route] },
            }
        );

        var service = Assert.Single(Config().Services);

        Assert.Equal((80, null), (service.GetPort("10.128.0.2", route), service.GetProtocol("10.128.0.2", route).Tls));
        Assert.NotNull(service.GetProtocol("10.128.0.3", route).Tls);
    }

    private IngressConfig Config() => Routes().GetForNode(_node.Id);

    private NodeIngressConfigs Routes() => (_tables = ServiceRoutingTables.Build(_tx.State, _tables)).Ingress;

    private void Replica(int slot, string address, TaskHealth health)
    {
        var task = _samples.Task(_service, slot, _node.Id, TaskState.Running);
        _tx.Put(
            task with
            {
                Observed = task.Observed with { Health = health, Addresses = [new TaskAddress("shop_front", address)] },
            }
        );
    }
}
