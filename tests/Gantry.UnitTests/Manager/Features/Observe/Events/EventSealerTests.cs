using System.Globalization;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Model.Events;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Observe.Events;

/// <summary>S50: somebody who can write the store, but not the keys, cannot change the past unnoticed.</summary>
public sealed class EventSealerTests : IDisposable
{
    private readonly EventRig _rig = new();

    public void Dispose() => _rig.Dispose();

    [Fact]
    public async Task Unmodified_events_pass_verification()
    {
        await _rig.HappenAsync(Numbers(1, 300));
        await _rig.HappenAsync(Numbers(301, 600));

        var found = await _rig.VerifyAsync();

        Assert.Empty(found.Problems);
        Assert.Equal((600, _rig.Time.GetUtcNow(), _rig.Time.GetUtcNow()), (found.Events, found.From, found.Until));
    }

    [Fact]
    public async Task A_tampered_event_is_reported_with_its_neighbours()
    {
        await _rig.HappenAsync(Numbers(1, 300));

        _rig.Change(database =>
        {
            database.Execute(
                $"DELETE FROM events WHERE revision IN ({EventRig.GetRevision(database, "3")}, {EventRig.GetRevision(database, "4")})"
            );
            EventRig.Write(database, EventRig.GetRevision(database, "7"), "changed");
            database.Execute($"DELETE FROM events WHERE revision = {EventRig.GetRevision(database, "299")}");
        });

        Assert.Equal("Missing 2..5, Changed 6..8 changed, Missing 298..300", await _rig.ProblemsAsync());
        Assert.Equal(296, (await _rig.VerifyAsync()).Events);
    }

    [Fact]
    public async Task A_forged_event_is_detected()
    {
        // A commit without an event leaves room for one.
        await _rig.RunAsync(async store =>
        {
            await _rig.HappenAsync(store, "1");
            await store.UpdateAsync(tx => tx.Put(SampleObjects.Stack("shop")), TestContext.Current.CancellationToken);
            await _rig.HappenAsync(store, "2");
        });

        _rig.Change(database => EventRig.Write(database, EventRig.GetRevision(database, "1") + 1, "forged"));

        Assert.Equal("Added 1..2 forged", await _rig.ProblemsAsync());
    }

    [Theory]
    [InlineData("1", "Missing ..257")]
    [InlineData("257", "Missing 256..513")]
    [InlineData("513", "Missing 512..")]
    public async Task Removing_events_together_with_their_seal_is_detected(string first, string problem)
    {
        await _rig.HappenAsync(Numbers(1, 600));

        _rig.Change(database =>
        {
            var after = EventRig.GetRevision(database, first);
            var seal = database.ReadTexts(
                $"SELECT key FROM objects WHERE kind = {(int)StoredObjectKind.EventSeal} ORDER BY key"
            )[int.Parse(first, CultureInfo.InvariantCulture) / 256];
            database.Execute($"DELETE FROM events WHERE revision >= {after} AND revision < {after + 256}");
            database.Execute($"DELETE FROM objects WHERE kind = {(int)StoredObjectKind.EventSeal} AND key = '{seal}'");
        });

        Assert.Equal(problem, await _rig.ProblemsAsync());
    }

    [Fact]
    public async Task Removal_of_the_newest_events_is_still_detected_after_more_are_added()
    {
        await _rig.HappenAsync("1", "2");
        _rig.CopyTo("earlier");
        await _rig.HappenAsync("3", "4");

        // Combine the earlier store and its seals with the current keys.
        _rig.RestoreStore("earlier");
        Assert.Equal("Missing 2..", await _rig.ProblemsAsync());

        await _rig.HappenAsync("5");
        await _rig.HappenAsync("6");
        Assert.Equal("Missing 2..5", await _rig.ProblemsAsync());
    }

    [Fact]
    public async Task A_restored_full_backup_passes_verification_and_sealing_continues()
    {
        await _rig.HappenAsync("1", "2");
        _rig.CopyTo("backup");
        await _rig.HappenAsync("3", "4");

        _rig.Restore("backup");
        await _rig.HappenAsync("5");

        Assert.Equal("1 2 5", await _rig.EventsAsync());
        Assert.Empty((await _rig.VerifyAsync()).Problems);
    }

    [Fact]
    public async Task A_tampered_seal_stays_invalid_after_further_events()
    {
        await _rig.HappenAsync("1", "2");

        _rig.ChangeSeal(seal => seal with { Events = 1, Marks = seal.Marks[..16] });
        Assert.Equal("Unproven ..", await _rig.ProblemsAsync());

        await _rig.HappenAsync("3");
        Assert.Equal("Unproven ..3", await _rig.ProblemsAsync());
    }

    [Fact]
    public async Task Seals_fail_verification_without_their_original_key()
    {
        await _rig.HappenAsync(Numbers(1, 300));

        _rig.DeleteKey();

        Assert.Equal("Unproven ..", await _rig.ProblemsAsync());
    }

    [Fact]
    public async Task Events_expire_with_their_seals_and_are_not_reported_missing()
    {
        await _rig.HappenAsync("old");
        _rig.Time.Advance(EventSealChain.EventRetention / 2);
        await _rig.HappenAsync("newer");
        _rig.Time.Advance(EventSealChain.EventRetention / 2 + TimeSpan.FromMinutes(1));

        await _rig.RunAsync(store => _rig.AdvanceUntilAsync(async () => await EventRig.EventsAsync(store) == "newer"));
        Assert.Empty((await _rig.VerifyAsync()).Problems);

        _rig.Time.Advance(EventSealChain.EventRetention);
        await _rig.RunAsync(store => _rig.AdvanceUntilAsync(async () => await EventRig.EventsAsync(store) == ""));

        await _rig.HappenAsync("newest");
        var found = await _rig.VerifyAsync();
        Assert.Empty(found.Problems);
        Assert.Equal(1, found.Events);
    }

    [Fact]
    public async Task An_idle_server_seals_its_last_events_and_then_writes_nothing() =>
        await _rig.RunAsync(async store =>
        {
            await _rig.HappenAsync(store, "1");
            await _rig.AdvanceUntilAsync(() => Task.FromResult(store.Current.EventSeals.Any()));
            var settled = store.Current.Revision;

            for (var minute = 0; minute < 120; minute++)
            {
                _rig.Time.Advance(TimeSpan.FromMinutes(1));
                await Task.Yield();
            }

            Assert.Equal(settled, store.Current.Revision);
        });

    [Fact]
    public void The_oldest_seals_expire_at_the_event_limit_and_a_tampered_count_is_ignored()
    {
        var signer = _rig.Key();
        var now = SampleObjects.Time;
        var seals = Enumerable
            .Range(0, 5)
            .Select(n =>
                signer.Sign(new EventSeal(n, n + 1, EventSealChain.MaxRetainedEvents / 2, now, now, [], [], []))
            )
            .ToList();

        Assert.Equal(3, EventSealChain.CountExpired(seals, now, signer));
        Assert.Equal(
            5,
            EventSealChain.CountExpired(seals, now + EventSealChain.EventRetention + TimeSpan.FromSeconds(1), signer)
        );

        seals[4] = seals[4] with { Events = int.MaxValue, Newest = default };
        Assert.Equal(2, EventSealChain.CountExpired(seals, now, signer));
    }

    private static IEnumerable<string> Numbers(int first, int last) =>
        Enumerable.Range(first, last - first + 1).Select(n => n.ToString(CultureInfo.InvariantCulture));
}
