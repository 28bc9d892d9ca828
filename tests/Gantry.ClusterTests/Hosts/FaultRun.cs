using System.Globalization;
using Gantry.ClusterTests.Testing;
using Gantry.Model.Nodes;
using Gantry.Tests.Testing;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.ClusterTests.Hosts;

/// <summary>
/// One fault after the other on one cluster: a spread stack, a worker that the seed picks, everything that is watched
/// meanwhile, and what must be so in the end.
/// </summary>
internal sealed class FaultRun : IAsyncDisposable
{
    // One a machine. Those of a victim go where the victim before was, all to one engine.
    private const int Replicas = 4;

    /// <summary>
    /// A volume without a name. Below <c>/tmp</c> it goes with its container, and does not keep the replica on its
    /// node.
    /// </summary>
    private const string Scratch = "\n    volumes: [/tmp/scratch]";

    private static readonly TimeSpan OrphansGoneTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ForgivenTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Steady = TimeSpan.FromSeconds(LongRun.IsAsked ? 30 : 15);

    private readonly OneShots _once = new();
    private readonly string _stack = RandomStack.Named("spread");
    private readonly IReadOnlyDictionary<LabMachine, ForeignThings> _foreign;
    private readonly Dictionary<LabMachine, IReadOnlyList<string>> _foreignBefore = [];
    private readonly List<string> _disturbed = [];
    private IReadOnlyList<string> _slots = [];
    private IReadOnlyList<string> _lost = [];
    private IReadOnlyList<string> _staying = [];
    private Random _random = new(0);
    private InvariantSampler? _sampler;
    private AcknowledgedWrites? _writes;
    private DateTimeOffset _begunAt;
    private long _faultAt;
    private long _healedAt;

    private FaultRun(LabCluster cluster, IReadOnlyDictionary<LabMachine, ForeignThings> foreign)
    {
        (Cluster, _foreign) = (cluster, foreign);
        Victim = cluster.Workers[0];
    }

    public LabCluster Cluster { get; }

    public int Seed { get; private set; }

    public WorkerProcess Victim { get; private set; }

    public LabMachine Machine => Victim.Machine;

    private InvariantSampler Sampler => _sampler ?? throw new InvalidOperationException("The fault has not begun.");

    private AcknowledgedWrites Writes => _writes ?? throw new InvalidOperationException("The fault has not begun.");

    public static async Task<FaultRun> PrepareAsync(
        LabCluster cluster,
        IReadOnlyDictionary<LabMachine, ForeignThings> foreign,
        CancellationToken ct
    )
    {
        var run = new FaultRun(cluster, foreign);
        try
        {
            await run.PrepareAsync(ct);
            return run;
        }
        catch
        {
            await run.DisposeAsync();
            throw;
        }
    }

    /// <summary>Ends the watch over the fault before.</summary>
    /// <param name="choice">
    /// Follows from the seed; those of a test are next to each other, and each has another victim.
    /// </param>
    public async Task BeginAsync(int seed, int choice)
    {
        if (_sampler is { } before)
        {
            await before.AssertHeldAsync();
            await before.DisposeAsync();
        }

        Seed = seed;
        Victim = Cluster.Workers[choice % Cluster.Workers.Count];
        _random = new Random(choice);
    }

    /// <summary>Chosen by the seed.</summary>
    public TimeSpan Between(double seconds, double max) =>
        TimeSpan.FromSeconds(seconds + (_random.NextDouble() * (max - seconds)));

    public static Task PassAsync(TimeSpan time, CancellationToken ct) => Task.Delay(time, TimeProvider.System, ct);

    /// <summary>From now on all is watched, and after a moment of the seed's choice the fault is made.</summary>
    /// <param name="containersDie">
    /// Whether what runs on the victim dies at once; else it may run twice once it is replaced, until the victim is
    /// back.
    /// </param>
    public async Task BreakAsync(bool containersDie, Func<Task> fault, CancellationToken ct)
    {
        _lost = [.. Machine.Engine.Running().Where(c => c.Stack == _stack).Select(c => c.Slot)];
        Assert.True(_lost.Count > 0, $"Nothing runs on {Machine.Name}.");
        if (containersDie)
            _disturbed.Add(Machine.Name);
        _staying =
        [
            .. Cluster.Lab.Machines.Where(m => m != Machine).SelectMany(Staying),
            .. containersDie ? [] : new[] { _foreign[Machine].Id },
        ];
        await WatchAndWaitAsync(ct);

        Sampler.AtMost = containersDie ? 1 : 2;
        _faultAt = TimeProvider.System.GetTimestamp();
        await fault();
    }

    /// <summary>The same for a fault that must move nothing and stop nothing, on any machine.</summary>
    public async Task BreakQuietlyAsync(Func<Task> fault, CancellationToken ct)
    {
        _staying = [.. Cluster.Lab.Machines.SelectMany(Staying)];
        await WatchAndWaitAsync(ct);
        _faultAt = TimeProvider.System.GetTimestamp();
        await fault();
    }

    /// <summary>Waits until what the victim had runs on others.</summary>
    public async Task UntilReplacedAsync(CancellationToken ct)
    {
        await Eventually.HoldsAsync(
            _ => Task.FromResult(Elsewhere() is var slots && _lost.All(slots.Contains)),
            Eventually.WaitTimeout,
            () => Cluster.StoryAsync($"{string.Join(", ", _lost.Except(Elsewhere()))} of {Machine.Name} run on others"),
            ct
        );
        TestContext.Current.SendDiagnosticMessage(
            $"{TestContext.Current.TestMethod?.MethodName}: replaced after {Seconds(Elapsed)} s"
        );

        HashSet<string> Elsewhere() =>
            [.. Cluster.Lab.Machines.Where(m => m != Machine).SelectMany(m => m.Engine.Running()).Select(c => c.Slot)];
    }

    public Task<TimeSpan> UntilNodeAsync(Predicate<NodeState> state, string claim, CancellationToken ct) =>
        Eventually.HoldsAsync(
            async token =>
                await Cluster.NodesAsync(token) is { } nodes
                && nodes.TryGetValue(Machine.Name, out var now)
                && state(now),
            Eventually.WaitTimeout,
            () => Cluster.StoryAsync(claim),
            ct
        );

    /// <summary>The fault is over: everything must be right soon.</summary>
    public async Task SettleAsync(CancellationToken ct)
    {
        _healedAt = TimeProvider.System.GetTimestamp();
        await Eventually.HoldsAsync(
            async token => Running().SequenceEqual(_slots) && await IsAsStoredAsync(token),
            Eventually.WaitTimeout,
            () => Cluster.StoryAsync($"every slot runs once, where the server says"),
            ct
        );
        TestContext.Current.SendDiagnosticMessage(
            $"{TestContext.Current.TestMethod?.MethodName}: right {Seconds(TimeProvider.System.GetElapsedTime(_healedAt))} s after the healing"
        );
        Sampler.AtMost = 1;
        Sampler.Needed = _slots;
        await Cluster.UntilReadyAsync(Eventually.WaitTimeout, ct);
        await _once.AssertRanOnceAsync(ct);
    }

    /// <summary>Nothing may move any more, for a while after the healing.</summary>
    public async Task AssertStaysRightAsync(CancellationToken ct)
    {
        if (Steady - TimeProvider.System.GetElapsedTime(_healedAt) is var remaining && remaining > TimeSpan.Zero)
            await PassAsync(remaining, ct);
        Assert.Equal(_slots, Running());
        await Sampler.AssertHeldAsync();
    }

    /// <summary>No fault comes any more: what was acknowledged is there, and nothing else.</summary>
    public async Task AssertNothingIsLeftAsync(CancellationToken ct)
    {
        await Writes.AssertKeptAsync(ct);
        await _once.AssertRanOnceAsync(ct);
        await AssertForeignAsync(ct);
        await Eventually.HoldsAsync(
            HasNoOrphansAsync,
            OrphansGoneTimeout,
            () => Cluster.StoryAsync("no engine has anything of the cluster that the server does not know"),
            ct
        );
    }

    /// <summary>
    /// Fails when a slot was begun anew more often since the fault. A successor that stood down before it began is
    /// none.
    /// </summary>
    public async Task AssertNewRunsOfASlotAsync(int atMost, CancellationToken ct)
    {
        var begun = (await Cluster.Server.Api.TasksAsync(_stack, all: true, ct)).Where(t =>
            t.Observed.StartedAt > _begunAt
        );
        var max = begun.GroupBy(t => t.Slot).Select(g => g.Count()).DefaultIfEmpty().Max();
        Assert.True(max <= atMost, await Cluster.StoryAsync($"A slot of {_stack} was begun anew {max} times."));
    }

    /// <summary>Takes the stacks away, so that the next test finds a cluster without work.</summary>
    public async Task ClearAsync(CancellationToken ct)
    {
        foreach (var stack in new[] { _stack, _once.Stack })
            Assert.True((await Cluster.Server.Api.TryRemoveAsync(stack, ct)).IsAccepted);
        await Eventually.HoldsAsync(
            _ => Task.FromResult(Cluster.Running().Count == 0),
            Eventually.WaitTimeout,
            () => Cluster.StoryAsync("the stacks are gone"),
            ct
        );
    }

    public async ValueTask DisposeAsync()
    {
        if (_sampler is not null)
            await _sampler.DisposeAsync();
        if (_writes is not null)
            await _writes.DisposeAsync();
        _once.Dispose();
    }

    private TimeSpan Elapsed => TimeProvider.System.GetElapsedTime(_faultAt);

    private async Task PrepareAsync(CancellationToken ct)
    {
        // One that was lost several times gets new tasks later and later.
        await Eventually.HoldsAsync(
            async token => (await Cluster.Server.Api.NodesAsync(token)).Items.All(n => n.Problem is null),
            ForgivenTimeout,
            () => Cluster.StoryAsync("all nodes take tasks"),
            ct
        );
        await Cluster.Server.DeployAndWaitAsync(_stack, Composes.Sleeper(Replicas) + Scratch, ct);
        foreach (var (machine, things) in _foreign)
        {
            await things.StartAgainAsync(ct);
            _foreignBefore[machine] = await things.ListAsync(ct);
        }

        _slots = [.. Running()];
        Assert.Equal(Replicas, _slots.Distinct().Count());

        // Last: they run when the first fault comes, and end before the last is over.
        await _once.StartAsync(Cluster.Server, ct);
    }

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture);

    private async Task WatchAndWaitAsync(CancellationToken ct)
    {
        _begunAt = TimeProvider.System.GetUtcNow();
        _writes ??= new AcknowledgedWrites(Cluster.Server.Api);
        _sampler = new InvariantSampler(_ => Task.FromResult(Cluster.Running()), StayingAsync, RevisionAsync);
        await PassAsync(Between(1, 3), ct);
    }

    // All but what ends by itself.
    private IEnumerable<string> Staying(LabMachine machine) =>
        machine
            .Engine.RunningIds()
            .Except(machine.Engine.Running().Where(c => c.Stack == _once.Stack).Select(c => c.Id));

    private IEnumerable<string> Running() =>
        Cluster.Running().Where(c => c.Stack == _stack).Select(c => c.Slot).Order(StringComparer.Ordinal);

    // What ran at the fault on machines that have none, ours and foreign, by the ids that the engines gave.
    private Task<IReadOnlyList<string>> StayingAsync(CancellationToken ct)
    {
        var running = Cluster.Lab.Machines.SelectMany(m => m.Engine.RunningIds()).ToHashSet();
        return Task.FromResult<IReadOnlyList<string>>([.. _staying.Where(running.Contains)]);
    }

    private async Task<string?> RevisionAsync(CancellationToken ct)
    {
        try
        {
            return (await Cluster.Server.Api.NodesAsync(ct)).Revision;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private async Task<bool> IsAsStoredAsync(CancellationToken ct)
    {
        try
        {
            var stored = (await Cluster.Server.Api.TasksAsync(_stack, all: false, ct))
                .Where(t => t.InService)
                .Select(t => $"{t.Id} on {t.Node}");
            var running = Cluster.Lab.Machines.SelectMany(m =>
                m.Engine.Running().Where(c => c.Stack == _stack).Select(c => $"{c.TaskId} on {m.Name}")
            );
            return stored.Order(StringComparer.Ordinal).SequenceEqual(running.Order(StringComparer.Ordinal))
                && await Cluster.Server.IsInServiceAsync(_stack, ct);
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task AssertForeignAsync(CancellationToken ct)
    {
        foreach (var (machine, things) in _foreign)
        {
            if (_disturbed.Contains(machine.Name))
                Assert.Equal(
                    _foreignBefore[machine].Select(line => line.Split(" started at ")[0]),
                    await things.PresentAsync(ct)
                );
            else
                Assert.Equal(_foreignBefore[machine], await things.ListAsync(ct));
        }
    }

    private async Task<bool> HasNoOrphansAsync(CancellationToken ct)
    {
        var tasks = (await Cluster.Server.Api.TasksAsync(null, all: true, ct)).Select(t => t.Id.ToString()).ToHashSet();
        var stacks = (await Cluster.Server.Api.StacksAsync(ct)).Items.Select(s => s.Name).ToHashSet();
        foreach (var machine in Cluster.Lab.Machines)
        {
            var containers = await machine.Engine.Engine.Containers.ListAsync(
                EngineObjectFilter.FromLabel(GantryObjectLabels.Task),
                all: true,
                ct
            );
            var networks = await machine.Engine.Engine.Networks.ListAsync(
                EngineObjectFilter.FromLabel(GantryObjectLabels.Cluster),
                ct
            );
            if (
                !containers.All(c => tasks.Contains(c.Labels[GantryObjectLabels.Task]))
                || !networks.All(n => stacks.Contains(n.Labels?[GantryObjectLabels.Stack] ?? ""))
            )
                return false;
            var unused = await machine.Engine.Engine.Volumes.ListAsync(
                EngineObjectFilter.None.With("dangling", "true"),
                ct
            );
            if (!unused.All(_foreign[machine].Has))
                return false;
        }

        return true;
    }
}
