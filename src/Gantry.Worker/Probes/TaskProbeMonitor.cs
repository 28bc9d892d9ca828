using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Probes;

/// <summary>
/// Runs the probes of one task's container, each in its own loop, as long as the container runs. Owned by the task's
/// runner.
/// </summary>
/// <param name="known">
/// The health so far. Null means that the container was already running when this process started, and the previous
/// health applies until the probes have a result.
/// </param>
internal sealed class TaskProbeMonitor(ProbeRunner probeRunner, TimeProvider time, ProbeSummary? known)
{
    // A container in the host's network has no address of its own: it listens on the host's.
    private const string OnHost = "127.0.0.1";

    private readonly Lock _lock = new();
    private readonly bool _isAdopted = known is null;
    private TaskCompletionSource? _stopped;
    private Task _watch = Task.CompletedTask;
    private string? _address;
    private volatile bool _isPaused;
    private int _pauses;
    private volatile ProbeSummary? _result = known;

    /// <summary>Null if there is no result yet; the previous process's last result still applies then.</summary>
    public ProbeSummary? Result => _result;

    /// <summary>The probe was written for the engine, which would not run it right after the start.</summary>
    public bool IsAheadOfEngine { private get; init; }

    /// <summary>
    /// Starts probing when the container runs, and stops when it ends or is about to be stopped. Idempotent.
    /// </summary>
    /// <param name="onChanged">Called when <see cref="Result"/> changes.</param>
    public async Task FollowAsync(
        IReadOnlyList<HealthProbe> probes,
        AssignedTask task,
        ObservedTaskContainer? container,
        Action onChanged,
        CancellationToken ct
    )
    {
        if (
            container is not { Phase: ContainerPhase.Running }
            || task.Desired > DesiredTaskState.Running
            || probes.Count == 0
        )
        {
            await StopAsync();
            return;
        }

        Volatile.Write(ref _address, FindAddress(task, container));
        _isPaused = container.IsPaused;
        if (container.IsPaused)
            Interlocked.Increment(ref _pauses);
        if (_stopped is not null)
            return;
        _stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _watch = WatchAsync(probes, container, onChanged, _stopped.Task, ct);
    }

    /// <summary>Stops probing and waits for running probes.</summary>
    public async Task StopAsync()
    {
        _stopped?.TrySetResult();
        await _watch;
        _stopped = null;
    }

    private async Task WatchAsync(
        IReadOnlyList<HealthProbe> probes,
        ObservedTaskContainer container,
        Action onChanged,
        Task stopped,
        CancellationToken ct
    )
    {
        var histories = probes
            .Select(_ => ProbeHistory.Initial with { Health = _result?.Health ?? TaskHealth.Starting })
            .ToArray();
        var age = CreateUptimeClock(container);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var loops = Task.WhenAll(probes.Select((probe, index) => RunProbeLoopAsync(probe, index, stop.Token)).ToList());
        await Task.WhenAny(loops, stopped);
        await stop.CancelAsync();
        await loops.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );

        async Task RunProbeLoopAsync(HealthProbe probe, int index, CancellationToken token)
        {
            if (IsAheadOfEngine && _result?.Health == TaskHealth.Starting)
                await probeRunner.WaitForStartAsync(container, probe.Interval, token);
            while (!token.IsCancellationRequested)
            {
                var pauses = Volatile.Read(ref _pauses);
                var result = _isPaused
                    ? null
                    : await probeRunner.RunAsync(probe, container, Volatile.Read(ref _address), token);

                // A paused container is not unhealthy: keep its previous health, even if the pause has since ended.
                if (result is not null && !_isPaused && pauses == Volatile.Read(ref _pauses) && Record(index, result))
                    onChanged();
                await Task.Delay(histories[index].Pause(probe, age()), time, token);
            }
        }

        bool Record(int index, ProbeResult result)
        {
            lock (_lock)
            {
                histories[index] = histories[index].WithResult(result, probes[index], age());
                return Publish(ProbeSummary.Combine(histories));
            }
        }
    }

    // The output of a failing probe may differ at every interval (a time, a counter). Publish it only for the first
    // failure or when the health changes, or every probe of every task would cause a commit.
    private bool Publish(ProbeSummary next)
    {
        var last = _result;
        if (last is null && next.Health == TaskHealth.Starting)
            return false;
        if (last is not null && last.Health == next.Health && (last.Output is not null || next.Output is null))
            return false;
        _result = next;
        return true;
    }

    // The start time of an adopted container comes from the engine's clock, which is this machine's; from here on the
    // time is monotonic.
    private Func<TimeSpan> CreateUptimeClock(ObservedTaskContainer container)
    {
        var startedAt = time.GetTimestamp();
        var before =
            _isAdopted && container.StartedAt is { } started && time.GetUtcNow() > started
                ? time.GetUtcNow() - started
                : TimeSpan.Zero;
        return () => before + time.GetElapsedTime(startedAt);
    }

    private static string? FindAddress(AssignedTask task, ObservedTaskContainer container) =>
        task.Container switch
        {
            { Networks: [var first, ..] } => container
                .Addresses.FirstOrDefault(a => a.Network == first.Network)
                ?.Address,
            { Namespaces.Network: "host" } => OnHost,
            _ => container.Addresses.Select(a => a.Address).FirstOrDefault(),
        };
}

/// <summary>Combined result of all probes of a container.</summary>
/// <param name="Output">Output of the last failure that counted; null when none has failed.</param>
internal sealed record ProbeSummary(TaskHealth Health, string? Output)
{
    public static readonly ProbeSummary Starting = new(TaskHealth.Starting, Output: null);

    /// <summary>
    /// Combines the probes' results. The worst counts: a container is healthy only if all its probes pass. Pure.
    /// </summary>
    public static ProbeSummary Combine(IReadOnlyList<ProbeHistory> histories)
    {
        var worst = histories.FirstOrDefault(t => t.Health == TaskHealth.Unhealthy)
            ?? histories.FirstOrDefault(t => t.Health == TaskHealth.Starting)
            ?? histories[0];
        return new ProbeSummary(
            worst.Health,
            worst.LastFailure ?? histories.Select(t => t.LastFailure).FirstOrDefault(f => f is not null)
        );
    }
}
