using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Gantry.Wire;
using Microsoft.Extensions.Logging.Abstractions;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>
/// A store with two nodes and one service, and the inbox that takes what workers report of its tasks.
/// </summary>
internal sealed class InboxRig : IAsyncDisposable
{
    private readonly SampleObjects _samples = new();
    private readonly TaskStatusInbox _inbox;

    private InboxRig(StateStore store, ManualTime time)
    {
        Store = store;
        Time = time;
        _inbox = new TaskStatusInbox(store, time, NullLogger<TaskStatusInbox>.Instance, DataKeyCipher.CreateLocked());
        Service = _samples.Service("web");
        (Here, There) = (_samples.Node("n1"), _samples.Node("n2"));
    }

    public StateStore Store { get; }

    public ManualTime Time { get; }

    public Service Service { get; }

    public Node Here { get; }

    public Node There { get; }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static async Task<InboxRig> OpenAsync()
    {
        var time = new ManualTime();
        var rig = new InboxRig(
            await StateStore.OpenAsync(
                new MemoryBackend(),
                IdGenerator.CreateSeeded(3),
                time,
                NullLogger<StateStore>.Instance,
                Ct
            ),
            time
        );
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.Put(rig.Here);
                tx.Put(rig.There);
                tx.Put(rig.Service);
                tx.Put(SampleObjects.Revision(rig.Service.Id, 1));
            },
            Ct
        );
        return rig;
    }

    public async Task<ServiceTask> AddTaskAsync(int slot, Node node, int revision = 1)
    {
        var task = _samples.Task(Service, slot, node.Id) with { Revision = revision };
        await Store.UpdateAsync(tx => tx.Put(task), Ct);
        return task;
    }

    public async Task ReportAsync(params (Node Node, ServiceTask Task, ObservedTaskStatus Observed)[] reported) =>
        await Store.UpdateAsync(
            tx =>
                _inbox.Apply(tx, [.. reported.Select(s => (s.Node.Id, new ReportedTaskStatus(s.Task.Id, s.Observed)))]),
            Ct
        );

    public async ValueTask DisposeAsync()
    {
        _inbox.Dispose();
        await Store.DisposeAsync();
    }
}
