using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.RestoreReview;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Data.RestoreReview;

/// <summary>What a restored store does with the reports of its nodes. The backup has one task with a volume, on n1.</summary>
public sealed class RestoreTransitionsTests : IAsyncLifetime
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;
    private static readonly InventoryContainer Newer = new(TaskId.Parse("cccccccccccccccc"), "shop_db.1.newer");
    private static readonly NodeId OtherNode = NodeId.Parse("bbbbbbbbbbbbbbbb");

    private ApiRig _rig = null!;
    private Transaction _tx = null!;

    private Node Node => _tx.State.FindNode("n1")!;

    private Volume Volume => _tx.State.FindVolume("shop_data")!;

    private InventoryContainer Known => new(_tx.State.Tasks.Single().Id, "shop_db.1.known");

    public async ValueTask InitializeAsync()
    {
        _rig = await ApiRig.StartAsync();
        (
            await _rig.DeployAsync("shop", "services: {db: {image: db:1, volumes: ['data:/d']}}\nvolumes: {data: }")
        ).Dispose();
        await _rig.WhenInServiceAsync("shop", 1);
        await _rig.WaitUntilFinishedAsync();
        _tx = _rig.Store.Begin();
        Begin(_tx);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public void A_restore_completes_by_itself_once_all_nodes_match()
    {
        Assert.Equal(["n1"], Report(inventory: null)?.SilentNodes);
        Assert.Null(Report(new NodeInventory([Known], [])));
    }

    [Fact]
    public void A_missing_container_needs_a_confirmation() =>
        Assert.False(Report(new NodeInventory([], []))?.IsConfirmed);

    [Fact]
    public void A_node_that_joined_after_the_backup_is_only_given_up_by_force()
    {
        var inventory = new NodeInventory([Known], [new InventoryPeer(OtherNode, "n2", "192.0.2.2")]);
        Report(inventory);

        Assert.Throws<ApiProblemException>(() => Confirm(isForced: false));
        Assert.False(Report(inventory)?.IsConfirmed);
        Confirm(isForced: true);
        Assert.Null(Report(inventory));
        Assert.Equal("ann", Assert.Single(_tx.Events, e => e.Type == RestoreEventType.Confirmed).Actor);
    }

    [Fact]
    public void A_confirmed_restore_waits_until_the_newer_containers_have_stopped()
    {
        Assert.False(Report(new NodeInventory([Known, Newer], []))?.IsConfirmed);
        Confirm(isForced: false);

        Assert.True(Report(new NodeInventory([Known, Newer], []))?.IsConfirmed);
        _tx.Put(Node with { State = NodeState.Suspected });
        Assert.NotNull(Report(new NodeInventory([Known, Newer], [])));
        Assert.Null(Report(new NodeInventory([Known], [])));
    }

    [Fact]
    public void A_task_that_the_backup_caught_before_its_start_is_not_started_by_the_confirmation()
    {
        Report(new NodeInventory([Known, Newer], []));
        var running = _tx.State.Tasks.Single();
        var pulling = running with
        {
            Id = TaskId.Parse("dddddddddddddddd"),
            Slot = 2,
            Observed = new ObservedTaskStatus(TaskState.Preparing, Now),
        };
        _tx.Put(pulling);

        Confirm(isForced: false);

        Assert.Equal(running, Assert.Single(_tx.State.Tasks, task => task.IsLive));
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    public void A_task_that_only_the_backup_has_is_not_restarted_during_an_update(
        bool isUpdating,
        bool isOnNode,
        bool isLive
    )
    {
        var stack = _tx.State.FindStack("shop")!;
        _tx.Put(isUpdating ? stack with { Revision = stack.Revision + 1 } : stack);
        Report(new NodeInventory(isOnNode ? [Known, Newer] : [Newer], []));

        Confirm(isForced: false);

        Assert.Equal(isLive, _tx.State.Tasks.Single().IsLive);
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, true)]
    public void The_task_of_a_job_stays_unless_its_stack_is_stopped(bool isStopped, bool isUpdating, bool isLive)
    {
        var stack = _tx.State.FindStack("shop")!;
        _tx.Put(stack with { IsStopped = isStopped, Revision = stack.Revision + (isUpdating ? 1 : 0) });
        var job = _tx.State.Tasks.Single() with
        {
            Id = TaskId.Parse("dddddddddddddddd"),
            Slot = 2,
            Run = 1,
            Observed = new(TaskState.Preparing, Now),
        };
        _tx.Put(job);
        Report(new NodeInventory([Newer], []));

        Confirm(isForced: false);

        Assert.Equal(isLive, _tx.State.Find(job.Id)!.IsLive);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_the_other_managers_of_the_backup_are_former_managers(bool isManager)
    {
        _tx.Put(Node with { Id = OtherNode, Name = "n2", IsManager = isManager });

        Begin(_tx);

        Assert.Equal(isManager ? [OtherNode] : [], _tx.State.Settings.Restore!.FormerManagers ?? []);
    }

    [Theory]
    [InlineData(NodeState.Ready, 1)]
    [InlineData(NodeState.Suspected, 1)]
    [InlineData(NodeState.Down, 0)]
    public void A_forced_confirmation_gives_up_a_silent_node_unless_it_is_down_already(NodeState state, int events)
    {
        _tx.Put(Node with { State = state });

        Confirm(isForced: true);

        Assert.Equal((NodeState.Down, events), (Node.State, _tx.Events.Count(e => e.Type == EventType.NodeDown)));
    }

    [Fact]
    public void A_second_confirmation_changes_nothing()
    {
        Confirm(isForced: true);
        Confirm(isForced: true);

        Assert.Single(_tx.Events, e => e.Type == RestoreEventType.Confirmed);
    }

    [Theory]
    [InlineData("@daily", 1)]
    [InlineData(BackupSettings.Off, 0)]
    public void A_completed_restore_requests_a_backup_unless_backups_are_off(string schedule, int requests)
    {
        _tx.Put(_tx.State.GetBackupSettings() with { Schedule = schedule });

        Assert.Null(Report(new NodeInventory([Known], [])));

        Assert.Equal(requests, _tx.State.GetBackupStatus(BackupPlanId.Cluster).Requests);
    }

    [Fact]
    public void A_removal_of_volumes_in_the_backup_is_not_repeated()
    {
        _tx.Put(_tx.State.FindStack("shop")! with { IsRemoved = true, RemovesVolumes = true });
        _tx.Put(Volume with { IsRemoved = true });

        Begin(_tx);

        Assert.False(_tx.State.FindStack("shop")!.RemovesVolumes);
        Assert.DoesNotContain(_tx.State.Volumes, volume => volume.IsRemoved);
    }

    [Theory]
    [InlineData(1, 2, "n2")]
    [InlineData(3, 2, "n1")]
    public void The_newest_copy_of_a_volume_becomes_its_only_home(long onFirst, long onSecond, string expected)
    {
        _tx.Put(WithCopy(Node, onFirst));
        _tx.Put(WithCopy(Node with { Id = OtherNode, Name = "n2" }, onSecond));

        Confirm(isForced: true);

        var home = Assert.Single(Volume.Homes);
        Assert.Equal((expected, Math.Max(onFirst, onSecond)), (_tx.State.Find(home.Node)!.Name, home.Generation));

        Node WithCopy(Node node, long generation) =>
            node with
            {
                MadeVolumes = [Volume.Spec],
                VolumeCopies =
                [
                    new VolumeCopy(Volume.Name, generation, VolumeCopyState.Current) { Slots = ["shop_db.1"] },
                ],
            };
    }

    [Theory]
    [InlineData("DELETE", "/v1/volumes/shop_data?node=n1")]
    [InlineData("GET", "/v1/volumes/shop_data/archive")]
    [InlineData("POST", "/v1/images/prune")]
    public async Task Requests_that_trust_the_outdated_store_with_data_are_refused(string method, string path)
    {
        await _rig.Store.UpdateAsync(Begin, TestContext.Current.CancellationToken);

        using var response = await _rig.SendAsync(new HttpMethod(method), path);

        Assert.Contains(
            "being restored",
            (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Detail,
            StringComparison.Ordinal
        );
    }

    private void Begin(Transaction tx) =>
        RestoreTransitions.Begin(tx, new ClusterRestore("checksum", Now), Node.Id, Now);

    private void Confirm(bool isForced) => RestoreTransitions.Confirm(_tx, _ => true, isForced, new Actor("ann"), Now);

    private RestoreItem? Report(NodeInventory? inventory)
    {
        _tx.Put(Node with { Inventory = inventory });
        RestoreTransitions.Advance(_tx, _ => true, Now);
        RestoreTransitions.Advance(_tx, _ => true, Now);
        return RestoreComparison.Compare(_tx.State, _ => true);
    }
}
