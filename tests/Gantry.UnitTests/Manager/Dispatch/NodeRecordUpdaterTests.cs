using Gantry.Manager.Changes;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>Tests how reports update a node's record.</summary>
public sealed class NodeRecordUpdaterTests : IAsyncLifetime
{
    private InboxRig? _opened;

    private InboxRig Rig => _opened ?? throw new InvalidOperationException("Not opened.");

    private NodeRecordUpdater Registration => new(Rig.Store, Rig.Time);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _opened = await InboxRig.OpenAsync();

    public async ValueTask DisposeAsync()
    {
        if (_opened is not null)
            await _opened.DisposeAsync();
    }

    [Fact]
    public async Task The_local_node_is_registered_at_startup_and_becomes_ready_when_its_worker_reports()
    {
        var id = NodeId.Parse("zzzzzzzzzzzzzzzz");

        await Registration.AdmitOwnAsync(id, "here", "192.0.2.9", Ct);
        var admitted = Rig.Store.Current.Find(id);
        var helloResponse = await Registration.RegisterAsync(
            new WorkerHello(id, "here", "192.0.2.9", 1, 1, Rig.Here.Facts),
            Ct
        );

        Assert.Equal(
            ("here", NodeState.Unknown, ReportedNodeProperties.Unknown, true),
            (admitted?.Name, admitted?.State, admitted?.Facts, admitted?.IsManager)
        );
        Assert.Equal(
            ("here", NodeState.Ready, admitted?.Index, true),
            (helloResponse.Name, helloResponse.State, helloResponse.Index, helloResponse.IsManager)
        );
    }

    [Fact]
    public async Task A_server_that_starts_again_changes_nothing_about_its_node()
    {
        await Registration.AdmitOwnAsync(Rig.Here.Id, "here", "192.0.2.9", Ct);
        var before = Rig.Store.Current.Find(Rig.Here.Id);

        await Registration.AdmitOwnAsync(Rig.Here.Id, "renamed", "192.0.2.9", Ct);

        Assert.Same(before, Rig.Store.Current.Find(Rig.Here.Id));
    }

    [Fact]
    public async Task A_node_that_is_removed_while_its_worker_connects_stays_removed()
    {
        var hello = new WorkerHello(Rig.Here.Id, "n1", "192.0.2.1", 1, 1, Rig.Here.Facts);
        await Rig.Store.UpdateAsync(tx => tx.Remove(Rig.Here.Id), Ct);

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() => Registration.RegisterAsync(hello, Ct));

        Assert.True(rejected.IsRefused);
        Assert.Null(Rig.Store.Current.Find(Rig.Here.Id));
    }

    [Fact]
    public async Task The_server_node_of_an_earlier_data_folder_can_be_removed_but_the_current_one_cannot()
    {
        var (earlier, own) = (NodeId.Parse("yyyyyyyyyyyyyyyy"), NodeId.Parse("zzzzzzzzzzzzzzzz"));
        await Registration.AdmitOwnAsync(earlier, "here", "192.0.2.9", Ct);
        await Registration.AdmitOwnAsync(own, "here", "192.0.2.9", Ct);

        var remove = new RemoveNodeOperation(Rig.Store, Rig.Time);
        await remove.RunAsync(
            earlier,
            force: false,
            NodeEtagPrecondition.None,
            new RequestContext(new Actor("ann")),
            Ct
        );
        var refusal = await Assert.ThrowsAsync<ApiProblemException>(async () =>
            await remove.RunAsync(own, force: true, NodeEtagPrecondition.None, new RequestContext(new Actor("ann")), Ct)
        );

        Assert.Null(Rig.Store.Current.Find(earlier));
        Assert.Equal("refused", refusal.Problem.Code);
    }

    [Fact]
    public async Task Tasks_on_a_node_are_unobserved_until_its_worker_reaches_the_engine()
    {
        var seen = new NodeReport(
            Rig.Here.Id,
            Rig.Here.Facts with
            {
                Os = "linux",
            },
            NodeResourceUsage.None,
            EngineProblem: null
        );

        await Registration.ApplyReportAsync(seen with { EngineProblem = "it hangs" }, Ct);
        var hung = IsUnseen();
        await Registration.ApplyReportAsync(
            seen with
            {
                EngineProblem = "it refuses",
                Facts = ReportedNodeProperties.Unknown,
            },
            Ct
        );
        var rebooted = IsUnseen();
        await Registration.ApplyReportAsync(seen, Ct);

        Assert.Equal((false, true, false), (hung, rebooted, IsUnseen()));

        bool? IsUnseen() => Rig.Store.Current.Find(Rig.Here.Id)?.HasUnseenTasks;
    }
}
