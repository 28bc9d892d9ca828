using Gantry.Manager.Features.Access.Audit;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;
using Gantry.UnitTests.Manager.Features.Observe.Events;

namespace Gantry.UnitTests.Manager.Features.Access.Audit;

/// <summary>The audit log after the other events have expired.</summary>
public sealed class AuditArchiveTests : IDisposable
{
    private readonly EventRig _rig = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _rig.Dispose();

    [Fact]
    public async Task What_users_did_outlives_the_other_events_by_a_year_and_still_verifies()
    {
        await RecordAsync("first", "second");
        await ExpireAsync();
        await RecordAsync("third");

        Assert.Equal("first second third", await ReadAsync(new(ClusterRevision.None, 100)));
        Assert.Equal("second third", await ReadAsync(new(ClusterRevision.None, 2) { Newest = true }));
        Assert.Equal("first", await ReadAsync(new(ClusterRevision.None, 1)));
        Assert.Empty(await VerifyAsync());

        _rig.Time.Advance(AuditArchiveChain.Retention - EventSealChain.EventRetention * 1.5);
        await ExpireAsync(state => state.GetAll<AuditArchive>().Count() == 1);
        Assert.Equal("third", await ReadAsync(new(ClusterRevision.None, 100)));
        Assert.Empty(await VerifyAsync());
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    [InlineData(0, 3)]
    public async Task Removed_archives_are_reported_also_after_more_were_added(int skip, int take)
    {
        foreach (var message in (string[])["a", "b", "c"])
        {
            await RecordAsync(message);
            await ExpireAsync();
        }

        await ChangeAsync(tx => tx.State.GetAll<AuditArchive>().Skip(skip).Take(take).ToList().ForEach(tx.Remove));
        Assert.Equal([EventLogTamperingKind.Missing], await VerifyAsync());

        await RecordAsync("d");
        await ExpireAsync();
        Assert.Equal([EventLogTamperingKind.Missing], await VerifyAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_changed_archive_is_reported_and_not_shown(bool isReadable)
    {
        await RecordAsync("a");
        await ExpireAsync();

        await ChangeAsync(tx =>
        {
            var archive = tx.State.GetAll<AuditArchive>().Single();
            tx.Put(isReadable ? archive with { Events = 0 } : archive with { Content = [1, 2, 3] });
        });

        Assert.Equal([EventLogTamperingKind.Unproven], await VerifyAsync());
        Assert.Equal("", await ReadAsync(new(ClusterRevision.None, 100)));
    }

    [Fact]
    public async Task Archiving_does_not_hide_that_an_event_was_changed()
    {
        await RecordAsync("a");
        _rig.Change(database => EventRig.Write(database, EventRig.GetRevision(database, "a"), "harmless"));

        await ExpireAsync();

        Assert.Equal([EventLogTamperingKind.Unproven], await VerifyAsync());
    }

    private Task RecordAsync(params string[] messages) =>
        _rig.RunAsync(async store =>
        {
            foreach (var message in messages)
            {
                await _rig.HappenAsync(store, "noise");
                await store.UpdateAsync(
                    tx => tx.AddEvent(new Actor("ann").CreateEvent(_rig.Time.GetUtcNow(), "test", message)),
                    Ct
                );
            }
        });

    private Task ExpireAsync(Func<Snapshot, bool>? isDone = null)
    {
        _rig.Time.Advance(EventSealChain.EventRetention + TimeSpan.FromMinutes(1));
        return _rig.RunAsync(store =>
            _rig.AdvanceUntilAsync(async () =>
                await EventRig.EventsAsync(store) == "" && isDone?.Invoke(store.Current) != false
            )
        );
    }

    private Task<bool> ChangeAsync(Action<Transaction> change) =>
        _rig.UseStoreAsync(async store =>
        {
            await store.UpdateAsync(change, Ct);
            return true;
        });

    private Task<string> ReadAsync(EventQuery query) =>
        _rig.UseStoreAsync(async store =>
            string.Join(
                ' ',
                (await new AuditLog(store, new EventIntegrityVerifier(store, _rig.Key())).ReadAsync(query, Ct)).Select(
                    e => e.Event.Message
                )
            )
        );

    private Task<IEnumerable<EventLogTamperingKind>> VerifyAsync() =>
        _rig.UseStoreAsync(async store =>
            (await new EventIntegrityVerifier(store, _rig.Key()).RunWithArchivesAsync(Ct)).Problems.Select(p => p.Kind)
        );
}
