using Gantry.Manager.Leadership;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Reconcile;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Orchestration.Planning;

/// <summary>
/// Tests that a server whose reconcile loop never converges stays responsive and reports what it was working on.
/// </summary>
public sealed class ReconcileLoopTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stopCts = CancellationTokenSource.CreateLinkedTokenSource(
        TestContext.Current.CancellationToken
    );
    private int _rounds;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _stopCts.CancelAsync();
        _stopCts.Dispose();
    }

    [Theory]
    [InlineData(true, "the last round changed 1 objects (stack 'shop')")]
    [InlineData(false, "the last round changed nothing and requested another round immediately")]
    public async Task A_loop_that_never_converges_pauses_until_the_next_change_or_periodic_run(bool writes, string what)
    {
        await using var store = await OpenAsync();
        var loopName = Run(store, (tx, _, now) =>
        {
            _rounds++;
            if (writes)
                tx.Put(Shop(_rounds));
            var schedule = new ReconcileSchedule();
            if (!writes)
                schedule.Schedule("shop", now);
            return schedule;
        });

        var first = await EventAsync(store, 1);
        var rounds = _rounds;
        await store.UpdateAsync(tx => tx.Put(Shop(1_000_000)), Ct);
        await EventAsync(store, 2);

        Assert.Contains(what, first, StringComparison.Ordinal);
        Assert.InRange(rounds, 2_000, 2_010);
        Assert.InRange(_rounds, rounds + 2_000, rounds + 2_010);

        // Without any change, the loop still runs periodically.
        while (_rounds < rounds + 4_000)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        await _stopCts.CancelAsync();
        await loopName;
    }

    [Fact]
    public async Task Continuous_external_changes_are_reconciled_without_a_warning()
    {
        await using var store = await OpenAsync();
        var loopName = Run(store, (tx, _, _) =>
        {
            if (tx.State.FindStack("shop") is { Revision: var reported } stack && stack.AppliedRevision < reported)
                tx.Put(stack with { AppliedRevision = reported });
            return new ReconcileSchedule();
        });

        for (var revision = 1; revision <= 3_000; revision++)
        {
            await store.UpdateAsync(
                tx => tx.Put((tx.State.FindStack("shop") ?? Shop(0)) with { Revision = revision }),
                Ct
            );
            if (revision % 100 == 0)
                await WaitUntilAsync(store, s => s.FindStack("shop")?.AppliedRevision == revision);
        }

        await _stopCts.CancelAsync();
        await loopName;
        Assert.Empty(await store.ReadEventsAsync(new(default, 10), Ct));
    }

    [Fact]
    public async Task The_periodic_reconcile_runs_on_time_after_the_clock_is_set_back_a_day()
    {
        await using var store = await OpenAsync();
        var fullLooks = 0;
        var loopName = Run(store, (_, scope, _) =>
        {
            fullLooks += scope.IsEverything ? 1 : 0;
            return new ReconcileSchedule();
        });
        await RestAsync();

        _time.SetClock(TimeSpan.FromDays(-1));
        for (var second = 0; second < 60; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await RestAsync();
        }

        await _stopCts.CancelAsync();
        await loopName;
        Assert.InRange(fullLooks, 2, 3);
    }

    [Fact]
    public async Task Only_the_committed_attempt_schedules_the_next_reconcile()
    {
        await using var store = await OpenAsync();
        var looks = new List<DateTimeOffset>();
        var loopName = Run(store, (tx, scope, now) =>
        {
            looks.Add(now);
            var schedule = new ReconcileSchedule();
            if (!scope.IsEverything)
                return schedule;

            // The first attempt loses against another writer.
            tx.Put(Shop(looks.Count));
            schedule.Schedule("shop", now + TimeSpan.FromSeconds(looks.Count == 1 ? 5 : 10));
            if (looks.Count == 1)
            {
                var other = store.Begin();
                other.Put(Shop(100));
                store.CommitAsync(other, Ct).AsTask().Wait(Ct);
            }

            return schedule;
        });
        await RestAsync();
        var rounds = looks.Count;

        for (var second = 0; second < 12; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await RestAsync();
        }

        await _stopCts.CancelAsync();
        await loopName;
        Assert.Equal([looks[0] + TimeSpan.FromSeconds(10)], looks.Skip(rounds));
    }

    // Waits until the loop, which runs on its own thread, is idle and waiting on a timer.
    private async Task RestAsync()
    {
        for (var since = TimeProvider.System.GetTimestamp(); _time.Waiting == 0; await Task.Yield())
            Assert.True(TimeProvider.System.GetElapsedTime(since) < TimeSpan.FromSeconds(30), "It never rests.");
    }

    private static Stack Shop(int revision) =>
        new("shop", revision, 0, DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch, "ann");

    private static Task<StateStore> OpenAsync() =>
        StateStore.OpenAsync(
            new MemoryBackend(),
            IdGenerator.CreateSeeded(1),
            TimeProvider.System,
            NullLogger<StateStore>.Instance,
            Ct
        );

    private Task Run(StateStore store, Func<Transaction, ReconcileScope, DateTimeOffset, ReconcileSchedule> decide) =>
        Task.Run(
            () => new ReconcileLoop(store, decide, _time, NullLogger<ReconcileLoop>.Instance).RunAsync(_stopCts.Token),
            Ct
        );

    private static async Task WaitUntilAsync(StateStore store, Func<Snapshot, bool> isSo)
    {
        for (var state = store.Current; !isSo(state); state = store.Current)
            await store.WaitForChangeAsync(state.Revision, Ct);
    }

    /// <returns>Waits for the event with this number and returns its message.</returns>
    private static async Task<string> EventAsync(StateStore store, int number)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        timeoutCts.CancelAfter(TimeSpan.FromSeconds(30));
        while (true)
        {
            var seenRevision = store.Current.Revision;
            var events = await store.ReadEventsAsync(new(default, 10), timeoutCts.Token);
            if (events.Count >= number)
                return events[number - 1].Event.Message;
            await store.WaitForChangeAsync(seenRevision, timeoutCts.Token);
        }
    }
}
