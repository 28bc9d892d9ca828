using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.UnitTests.Manager.Transport;
using Gantry.UnitTests.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Data.Volumes;

/// <summary>Records are written as <see cref="SampleState.AddVolume"/> reads them.</summary>
public sealed class RemoveVolumeOperationTests : IAsyncLifetime
{
    private static readonly RequestContext ByOperator = new(new Caller("ann", AccessLevel.Operate));

    private readonly SampleState _sample = new();
    private readonly List<NodeCommand.RemoveVolume> _sent = [];
    private StateStore _store = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        _store = await StateStore.OpenAsync(
            new MemoryBackend(),
            IdGenerator.CreateSeeded(1),
            TimeProvider.System,
            NullLogger<StateStore>.Instance,
            Ct
        );

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [InlineData("one confirmed 1 db.1, two stale", "db", "one", true)]
    [InlineData("one confirmed 1 db.1, two stale", "db", "two", false)]
    [InlineData("one confirmed 1 db.1", "db", "", true)]
    [InlineData("one listed, two stale", "db", "one", true)]
    [InlineData("one listed, two stale", "db", "two", false)]
    [InlineData("one confirmed 1, move one two copying", "web", "one", true)]
    [InlineData("remote, two stale", "db", "two", true)]
    [InlineData("remote, two stale", "web", "two", false)]
    [InlineData("remote, two stale", "removed db", "two", false)]
    public async Task A_copy_that_a_service_or_a_move_may_need_is_not_removed(
        string record,
        string service,
        string nodes,
        bool isRefused
    )
    {
        _sample.AddVolume(record);
        _sample.Put(_sample.EnsureService(service.Split(' ')[^1]) with { IsRemoved = service == "removed db" });

        var error = await Record.ExceptionAsync(() => RemoveAsync(nodes, ByOperator));

        Assert.Equal(isRefused ? typeof(ApiProblemException) : null, error?.GetType());
        Assert.Equal(isRefused ? 0 : 1, _sent.Count);
    }

    [Theory]
    [InlineData(JobRunState.Running, true)]
    [InlineData(JobRunState.Succeeded, false)]
    public async Task A_one_off_command_holds_its_volume_until_it_has_finished(JobRunState state, bool isRefused)
    {
        _sample.AddVolume("remote, one listed");
        var run = JobRunQueries.CreateNextRun(
            _sample.State,
            _sample.EnsureService("oneoff"),
            default,
            SampleObjects.Time
        );
        await _store.UpdateAsync(tx => tx.Put(run with { State = state }), Ct);

        var error = await Record.ExceptionAsync(() => RemoveAsync("one", ByOperator));

        Assert.Equal(isRefused ? typeof(ApiProblemException) : null, error?.GetType());
    }

    [Theory]
    [InlineData(true, "one", true)]
    [InlineData(true, "one two", false)]
    [InlineData(false, "one", false)]
    public async Task Only_an_operator_removes_a_foreign_volume_and_only_from_one_node(
        bool isOperator,
        string nodes,
        bool allowsForeign
    )
    {
        await RemoveAsync(nodes, isOperator ? ByOperator : new(new Caller("ada", AccessLevel.Write)));

        Assert.Equal(allowsForeign, _sent[0].AllowsForeign);
    }

    [Fact]
    public async Task A_dry_run_removes_no_data()
    {
        await RemoveAsync("one", ByOperator with { IsDryRun = true });

        Assert.Empty(_sent);
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public async Task Only_a_standalone_volume_that_is_removed_everywhere_loses_its_record(
        bool isStandalone,
        bool isEverywhere,
        bool hasRecord
    )
    {
        _sample.Put(_sample.AddVolume("one listed") with { IsStandalone = isStandalone });

        await RemoveAsync("one", ByOperator, isEverywhere);

        Assert.Equal(hasRecord, _store.Current.FindVolume(SampleState.VolumeName) is not null);
    }

    [Fact]
    public async Task A_standalone_volume_keeps_its_record_if_a_service_is_deployed_during_its_removal()
    {
        _sample.Put(_sample.AddVolume("one listed") with { IsStandalone = true });
        var service = new SampleState().EnsureService("db");

        await Assert.ThrowsAsync<ApiProblemException>(() =>
            RemoveAsync("one", ByOperator, isEverywhere: true, meanwhile: tx => tx.Put(service))
        );

        Assert.Single(_sent);
        Assert.NotNull(_store.Current.FindVolume(SampleState.VolumeName));
    }

    /// <param name="meanwhile">Changes the store while a node is called.</param>
    private async Task RemoveAsync(
        string nodes,
        RequestContext call,
        bool isEverywhere = false,
        Action<Transaction>? meanwhile = null
    )
    {
        await _store.UpdateAsync(
            tx =>
            {
                _sample.State.Nodes.ToList().ForEach(node => tx.Put(node));
                _sample.State.Volumes.ToList().ForEach(volume => tx.Put(volume));
                _sample.State.Services.ToList().ForEach(service => tx.Put(service));
            },
            Ct
        );
        var client = new NodeClient(
            _store,
            async (_, ct) =>
            {
                await _store.UpdateAsync(tx => meanwhile?.Invoke(tx), ct);
                return new ScriptedWorker(command =>
                {
                    _sent.Add((NodeCommand.RemoveVolume)command);
                    return new NodeCommandResponse();
                });
            },
            TimeProvider.System
        );
        var named = _store.Current.Nodes.Where(node => nodes.Split(' ').Contains(node.Name)).ToList();
        await new RemoveVolumeOperation(_store, client, TimeProvider.System).RunAsync(
            SampleState.VolumeName,
            named,
            isEverywhere,
            call,
            Ct
        );
    }
}
