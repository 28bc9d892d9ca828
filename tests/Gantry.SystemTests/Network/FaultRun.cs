using System.Globalization;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.SystemTests.Network;

/// <summary>
/// Injects a series of faults into one cluster. Deploys a stack across the nodes, picks a victim by seed, monitors
/// invariants and checks the final state.
/// </summary>
internal sealed class FaultRun : IAsyncDisposable
{
    // One replica per machine. A victim's replicas all move to the previous victim's engine.
    private const int Replicas = 4;

    /// <summary>
    /// An anonymous volume. Under <c>/tmp</c> it is removed with its container and does not pin the replica to its
    /// node.
    /// </summary>
    private const string Scratch = "\n    volumes: [/tmp/scratch]";

    private static readonly TimeSpan OrphansGoneTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ForgivenTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Steady = TimeSpan.FromSeconds(LongRun.IsEnabled ? 30 : 15);

    private readonly OneShots _once = new();
    private readonly string _stack = RandomStack.CreateName("spread");
    private readonly IReadOnlyDictionary<LabMachine, ForeignThings> _foreign;
    private readonly Dictionary<LabMachine, IReadOnlyList<string>> _foreignBefore = [];
    private IReadOnlyList<string> _slots = [];
    private IReadOnlyList<string> _lost = [];
    private IReadOnlyList<string> _staying = [];
    private Random _random = new(0);
    private InvariantSampler? _sampler;
    private AcknowledgedWrites? _writes;
    private long _faultAt;
    private long _healedAt;

    private FaultRun(LabCluster cluster, IReadOnlyDictionary<LabMachine, ForeignThings> foreign)
    {
        (Cluster, _foreign) = (cluster, foreign);
        Victim = cluster.Workers[0];
    }

    public LabCluster Cluster { get; }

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

    /// <summary>Stops monitoring the previous fault and selects the next victim.</summary>
    /// <param name="choice">
    /// Derived from the seed. A test uses consecutive values, so each selects a different victim.
    /// </param>
    public async Task BeginAsync(int choice)
    {
        if (_sampler is { } before)
        {
            await before.AssertHeldAsync();
            await before.DisposeAsync();
        }

        Victim = Cluster.Workers[choice % Cluster.Workers.Count];
        _random = new Random(choice);
    }

    /// <summary>Returns a random duration, determined by the seed.</summary>
    public TimeSpan Between(double seconds, double max) =>
        TimeSpan.FromSeconds(seconds + (_random.NextDouble() * (max - seconds)));

    public static Task PassAsync(TimeSpan time, CancellationToken ct) => Task.Delay(time, TimeProvider.System, ct);

    /// <summary>
    /// Starts monitoring, and injects the fault after a random delay. The victim's containers may run alongside their
    /// replacements until it returns.
    /// </summary>
    public async Task BreakAsync(Func<Task> fault, CancellationToken ct)
    {
        _lost = [.. Machine.Engine.Running().Where(c => c.Stack == _stack).Select(c => c.Slot)];
        Assert.True(_lost.Count > 0, $"Nothing runs on {Machine.Name}.");
        _staying = [.. Cluster.Lab.Machines.Where(m => m != Machine).SelectMany(Staying), _foreign[Machine].Id];
        await WatchAndWaitAsync(ct);

        Sampler.AtMost = 2;
        _faultAt = TimeProvider.System.GetTimestamp();
        await fault();
    }

    /// <summary>Waits until the victim's tasks run on other nodes.</summary>
    public async Task WaitUntilReplacedAsync(CancellationToken ct)
    {
        await Eventually.HoldsAsync(
            _ => Task.FromResult(Elsewhere() is var slots && _lost.All(slots.Contains)),
            Eventually.WaitTimeout,
            () =>
                Cluster.FormatDiagnosticsAsync(
                    $"{string.Join(", ", _lost.Except(Elsewhere()))} of {Machine.Name} run on others"
                ),
            ct
        );
        TestContext.Current.SendDiagnosticMessage(
            $"{TestContext.Current.TestMethod?.MethodName}: replaced after {Seconds(Elapsed)} s"
        );

        HashSet<string> Elsewhere() =>
            [.. Cluster.Lab.Machines.Where(m => m != Machine).SelectMany(m => m.Engine.Running()).Select(c => c.Slot)];
    }

    /// <summary>Waits for the cluster to recover after the fault has ended.</summary>
    public async Task SettleAsync(CancellationToken ct)
    {
        _healedAt = TimeProvider.System.GetTimestamp();
        await Eventually.HoldsAsync(
            async token => Running().SequenceEqual(_slots) && await IsAsStoredAsync(token),
            Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync($"every slot runs once, where the server says"),
            ct
        );
        TestContext.Current.SendDiagnosticMessage(
            $"{TestContext.Current.TestMethod?.MethodName}: right {Seconds(TimeProvider.System.GetElapsedTime(_healedAt))} s after the healing"
        );
        Sampler.AtMost = 1;
        Sampler.Needed = _slots;
        await Cluster.WaitUntilReadyAsync(Eventually.WaitTimeout, ct);
        await _once.AssertRanOnceAsync(ct);
    }

    /// <summary>Asserts that no task moves for some time after the recovery.</summary>
    public async Task AssertStaysRightAsync(CancellationToken ct)
    {
        if (Steady - TimeProvider.System.GetElapsedTime(_healedAt) is var remaining && remaining > TimeSpan.Zero)
            await PassAsync(remaining, ct);
        Assert.Equal(_slots, Running());
        await Sampler.AssertHeldAsync();
    }

    /// <summary>
    /// After the last fault, asserts that acknowledged changes were kept and nothing was left behind.
    /// </summary>
    public async Task AssertNothingIsLeftAsync(CancellationToken ct)
    {
        await Writes.AssertKeptAsync(ct);
        await _once.AssertRanOnceAsync(ct);
        await AssertForeignAsync(ct);
        await Eventually.HoldsAsync(
            HasNoOrphansAsync,
            OrphansGoneTimeout,
            () => Cluster.FormatDiagnosticsAsync("no engine has anything of the cluster that the server does not know"),
            ct
        );
    }

    /// <summary>Removes the stacks, so that the next test gets an empty cluster.</summary>
    public async Task ClearAsync(CancellationToken ct)
    {
        foreach (var stack in new[] { _stack, _once.Stack })
            Assert.True((await Cluster.Server.Api.TryRemoveAsync(stack, ct)).IsAccepted);
        await Eventually.HoldsAsync(
            _ => Task.FromResult(Cluster.Running().Count == 0),
            Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync("the stacks are gone"),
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
        // A node that was lost repeatedly accepts new tasks only after a growing delay.
        await Eventually.HoldsAsync(
            async token => (await Cluster.Server.Api.GetNodesAsync(token)).Items.All(n => n.Problem is null),
            ForgivenTimeout,
            () => Cluster.FormatDiagnosticsAsync("all nodes take tasks"),
            ct
        );
        await Cluster.Server.DeployAndWaitAsync(_stack, Composes.Sleeper(Replicas) + Scratch, ct);
        foreach (var (machine, things) in _foreign)
            _foreignBefore[machine] = await things.ListAsync(ct);

        _slots = [.. Running()];
        Assert.Equal(Replicas, _slots.Distinct().Count());

        // Start these last, so that they run during the first fault and exit before the last fault ends.
        await _once.StartAsync(Cluster.Server, ct);
    }

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture);

    private async Task WatchAndWaitAsync(CancellationToken ct)
    {
        _writes ??= new AcknowledgedWrites(Cluster.Server.Api);
        _sampler = new InvariantSampler(_ => Task.FromResult(Cluster.Running()), StayingAsync, RevisionAsync);
        await PassAsync(Between(1, 3), ct);
    }

    // Returns the running containers, except those of one-shot tasks.
    private IEnumerable<string> Staying(LabMachine machine) =>
        machine
            .Engine.GetRunningIds()
            .Except(machine.Engine.Running().Where(c => c.Stack == _once.Stack).Select(c => c.Id));

    private IEnumerable<string> Running() =>
        Cluster.Running().Where(c => c.Stack == _stack).Select(c => c.Slot).Order(StringComparer.Ordinal);

    // Tracks by ID the containers, including foreign ones, that ran on unaffected machines when the fault began.
    private Task<IReadOnlyList<string>> StayingAsync(CancellationToken ct)
    {
        var running = Cluster.Lab.Machines.SelectMany(m => m.Engine.GetRunningIds()).ToHashSet();
        return Task.FromResult<IReadOnlyList<string>>([.. _staying.Where(running.Contains)]);
    }

    private async Task<string?> RevisionAsync(CancellationToken ct)
    {
        try
        {
            return (await Cluster.Server.Api.GetNodesAsync(ct)).Revision;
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
            var stored = (await Cluster.Server.Api.GetTasksAsync(_stack, all: false, ct))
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
            Assert.Equal(_foreignBefore[machine], await things.ListAsync(ct));
    }

    private async Task<bool> HasNoOrphansAsync(CancellationToken ct)
    {
        var tasks = (await Cluster.Server.Api.GetTasksAsync(null, all: true, ct))
            .Select(t => t.Id.ToString())
            .ToHashSet();
        var stacks = (await Cluster.Server.Api.GetStacksAsync(ct)).Items.Select(s => s.Name).ToHashSet();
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
