using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.Orchestration.Reconcile;
using Gantry.Manager.Orchestration.Schedule;
using Gantry.Manager.State;
using Gantry.Manager.State.Memory;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Benchmarks.Schedule;

/// <summary>
/// What the leader spends on 10,000 schedules: the rounds of half an hour, with the runs that fall due in it.
/// </summary>
internal static class CronBench
{
    private const int Nodes = 50;
    private const int Stacks = 100;
    private const int ServicesPerStack = 100;

    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Simulated = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan FullPass = TimeSpan.FromSeconds(30);

    public static Benchmark Benchmark { get; } =
        new("cron", "deciding for 10,000 schedules that run once a day, of one core", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var ids = IdGenerator.CreateSeeded(1);
        await using var store = await StateStore.OpenAsync(
            new MemoryBackend(),
            ids,
            run.Time,
            NullLogger<StateStore>.Instance,
            ct
        );
        await store.UpdateAsync(tx => Fill(tx, ids), ct);
        var leader = new SimulatedLeader(store, ids);
        await leader.RunUntilAsync(Start, ct);
        var begin = run.Time.GetTimestamp();
        await leader.RunUntilAsync(Start + Simulated, ct);
        var spent = run.Time.GetElapsedTime(begin);
        var runs = store.Current.JobRuns.Count();
        Console.WriteLine($"   {leader.Rounds} rounds and {runs} runs in {spent.TotalMilliseconds:0} ms");
        return [new Figure("10,000 schedules, of one core", spent / Simulated * 100, Bound.AtMost, 1, "%")];
    }

    private static int Fill(Transaction tx, IdGenerator ids)
    {
        for (var i = 0; i < Nodes; i++)
            tx.Put(BenchCluster.Node(ids, i));
        for (var stack = 0; stack < Stacks; stack++)
        {
            var name = $"s{stack}";
            var services = Enumerable
                .Range(0, ServicesPerStack)
                .Select(i => Daily($"job{i}", (stack * ServicesPerStack) + i))
                .ToList();
            tx.Put(new StackRevision(name, 1, [], services, [], [], Start, "bench"));
            tx.Put(new Stack(name, 1, 0, Start, Start, "bench"));
        }

        return Stacks;
    }

    private static ServiceSpec Daily(string name, int index) =>
        new(name, new ContainerSpec("job:1"), ServiceMode.ReplicatedJob)
        {
            Restart = new RestartPolicy(RestartCondition.OnFailure),
            Cron = new CronPolicy($"{index % 60} {index / 60 % 24} * * *", "Europe/Berlin"),
        };

    /// <summary>Decides as <see cref="ReconcileLoop"/> does, with workers that do at once what they are told.</summary>
    private sealed class SimulatedLeader(StateStore store, IdGenerator ids)
    {
        private readonly TaskPlacerCache _placer = new();
        private readonly ReconcileSchedule _schedule = new();
        private ReconcileScope _scope = ReconcileScope.Everything;
        private DateTimeOffset _now = Start;
        private DateTimeOffset _fullPassAt = Start + FullPass;

        public int Rounds { get; private set; }

        public async Task RunUntilAsync(DateTimeOffset end, CancellationToken ct)
        {
            while (true)
            {
                var seenRevision = store.Current.Revision;
                var isFull = false;
                _schedule.Add(
                    await store.UpdateAsync(
                        tx =>
                        {
                            var schedule = ReconcileRound.Advance(tx, _scope, _now, ids, Start, _placer);
                            isFull = tx.IsFull;
                            return schedule;
                        },
                        ct
                    )
                );
                var changed = store
                    .GetChangesAfter(seenRevision)
                    .SelectMany(s => s.Changes)
                    .OfType<ObjectChange.Of<Model.Tasks.ServiceTask>>()
                    .Select(c => c.New)
                    .OfType<Model.Tasks.ServiceTask>()
                    .ToList();
                await store.UpdateAsync(
                    tx =>
                    {
                        WorkerSimulator.Apply(tx, changed, _now);
                        return changed.Count;
                    },
                    ct
                );
                Rounds++;
                var changedScope = ReconcileScope.FromChanges(
                    store.GetChangesAfter(seenRevision).SelectMany(s => s.Changes)
                );
                _scope = isFull ? changedScope.With(_scope) : changedScope;
                if (store.Current.Revision != seenRevision)
                    continue;
                if (Next() is var next && next >= end)
                    return;
                _now = next;
                _scope = _now >= _fullPassAt ? ReconcileScope.Everything : ReconcileScope.TakeDue(_schedule, _now);
                _fullPassAt = _now >= _fullPassAt ? _now + FullPass : _fullPassAt;
            }
        }

        private DateTimeOffset Next() => _schedule.Next is { } due && due < _fullPassAt ? due : _fullPassAt;
    }
}
