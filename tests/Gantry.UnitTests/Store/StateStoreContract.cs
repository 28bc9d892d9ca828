using Gantry.Model.Registries;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.UnitTests.Store;

/// <summary>Contract tests for objects and transactions, run against each backend.</summary>
public abstract class StateStoreContract(TestedBackend backend) : OpenStore(backend)
{
    [Fact]
    public async Task A_new_store_has_a_cluster_id_and_keeps_it()
    {
        var settings = Store.Current.Settings;

        await ReopenAsync();

        Assert.Equal(settings, Store.Current.Settings);
        Assert.Equal(new ClusterRevision(1, 1), Store.Current.Revision);
    }

    [Fact]
    public async Task Every_object_type_survives_a_restart_with_its_revision()
    {
        var service = Made.Service("web");
        var node = Made.Node("n1");
        var task = Made.Task(service, slot: 1, node.Id);
        var deployment = Made.Deployment();
        var written = await WriteAsync(tx =>
        {
            tx.Put(SampleObjects.Stack("shop"));
            tx.Put(SampleObjects.StackRevision("shop", 1));
            tx.Put(service);
            tx.Put(SampleObjects.Revision(service.Id, 1));
            tx.Put(node);
            tx.Put(task);
            tx.Put(SampleObjects.Network("shop_default"));
            tx.Put(SampleObjects.Volume("shop_data"));
            tx.Put(deployment);
            tx.Put(SampleObjects.Registry("registry.test"));
        });
        await WriteAsync(tx => tx.Put(SampleObjects.Stack("other")));

        await ReopenAsync();

        var read = Store.Current;
        Assert.Equal(written.Revision.Next, read.Revision);
        Assert.Equal(written.Revision, read.GetModifiedRevision(StoredObjectKey.FromStack("shop")));
        Assert.Equal(1, read.FindStack("shop")?.Revision);
        Assert.Equal([1, 2, 3], read.FindStackRevision("shop", 1)?.Bundle ?? []);
        Assert.Equal(service.FullName, read.Find(service.Id)?.FullName);
        Assert.Equal("hash", read.FindRevision(service.Id, 1)?.Hash);
        Assert.Equal(node.Id, read.FindNode("n1")?.Id);
        Assert.Equal(task.Id, Assert.Single(read.GetTasksOnNode(node.Id)).Id);
        Assert.Equal("shop_default", Assert.Single(read.GetNetworks("shop")).Name);
        Assert.Equal("shop_data", Assert.Single(read.GetVolumes("shop")).Name);
        Assert.Equal(deployment.Id, Assert.Single(read.GetDeployments("shop")).Id);
        Assert.Equal("ada", read.FindByName<StoredRegistryLogin>("registry.test")?.Username);
    }

    [Fact]
    public async Task Removed_objects_stay_removed_after_a_restart()
    {
        await WriteAsync(tx =>
        {
            tx.Put(SampleObjects.Stack("shop"));
            tx.Put(SampleObjects.Stack("blog"));
        });
        await WriteAsync(tx => tx.Remove(SampleObjects.Stack("shop")));

        await ReopenAsync();

        Assert.Equal(["blog"], Store.Current.Stacks.Select(s => s.Name));
    }

    [Fact]
    public async Task Uncommitted_writes_are_visible_only_to_their_transaction()
    {
        var service = Made.Service("web");
        var node = Made.Node("n1");
        var tx = Store.Begin();

        tx.Put(service);
        tx.Put(Made.Task(service, slot: 1, node.Id));

        Assert.Single(tx.State.GetTasks(service.Id));
        Assert.Equal(1_000, tx.State.GetReservedResources(node.Id).MemoryBytes);
        Assert.Empty(Store.Current.Services);
        Assert.Empty(tx.Base.Services);

        await Store.CommitAsync(tx, Ct);
        Assert.Single(Store.Current.GetTasksOnNode(node.Id));
    }

    [Fact]
    public async Task An_enumeration_is_unaffected_by_writes_in_its_transaction()
    {
        var service = Made.Service("web");
        await WriteAsync(tx =>
        {
            tx.Put(service);
            for (var slot = 1; slot <= 200; slot++)
                tx.Put(Made.Task(service, slot));
        });

        var tx = Store.Begin();
        foreach (var task in tx.State.GetTasks(service.Id))
            tx.Remove(task.Id);
        Assert.Empty(tx.State.GetTasks(service.Id));
        Assert.Empty(tx.State.Tasks);
        Assert.Equal(200, Store.Current.Tasks.Count());
    }

    [Fact]
    public async Task Putting_an_unchanged_object_creates_no_commit()
    {
        var stack = SampleObjects.Stack("shop");
        await WriteAsync(tx => tx.Put(stack));
        var before = Store.Current;

        await WriteAsync(tx => tx.Put(stack with { Revision = stack.Revision }));

        Assert.Same(before, Store.Current);
    }

    [Fact]
    public async Task A_task_state_never_moves_backward()
    {
        var task = Made.Task(Made.Service("web"), slot: 1, Made.Ids.CreateNodeId(), TaskState.Running);
        await WriteAsync(tx => tx.Put(task));

        var rejected = Assert.Throws<InvalidOperationException>(() =>
            Store.Begin().Put(SampleObjects.Moved(task, TaskState.Ready))
        );
        Assert.Contains("Running", rejected.Message);
        Assert.Contains("Ready", rejected.Message);
        Assert.Throws<InvalidOperationException>(() =>
        {
            var tx = Store.Begin();
            tx.Put(task with { Desired = DesiredTaskState.Shutdown });
            tx.Put(task with { Desired = DesiredTaskState.Running });
        });
        Assert.Throws<InvalidOperationException>(() =>
        {
            var tx = Store.Begin();
            tx.Remove(task.Id);
            tx.Put(SampleObjects.Moved(task, TaskState.New));
        });
        Assert.Equal(3, Store.InvalidTransitions);
    }

    [Fact]
    public async Task A_transaction_reports_full_while_a_quarter_remains_for_the_current_step()
    {
        var tx = Store.Begin();
        for (var n = 0; !tx.IsFull; n++)
            tx.Put(SampleObjects.Registry($"{n}"));

        Assert.Equal((3_072, 0), (tx.Operations, tx.Room));
        for (var n = 0; n < 1_024; n++)
            tx.Put(SampleObjects.Volume($"{n}"));
        await Store.CommitAsync(tx, Ct);

        var overfull = Store.Begin();
        for (var n = 0; n <= 4_096; n++)
            overfull.Put(SampleObjects.Volume($"over-{n}"));
        await Assert.ThrowsAsync<TransactionTooLargeException>(async () => await Store.CommitAsync(overfull, Ct));
    }

    [Fact]
    public async Task A_committed_transaction_rejects_further_writes()
    {
        var tx = Store.Begin();
        tx.Put(SampleObjects.Stack("shop"));
        await Store.CommitAsync(tx, Ct);

        Assert.Throws<InvalidOperationException>(() => tx.Put(SampleObjects.Stack("blog")));
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await Store.CommitAsync(tx, Ct));
    }
}
