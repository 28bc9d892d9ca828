using Gantry.Worker.Docker;

namespace Gantry.Testing.Engine;

/// <summary>
/// Every simulated call passes through here first, so that tests can delay it, reject it, let it hang, or simulate that
/// the engine is down.
/// </summary>
internal sealed class EngineFaultInjector(TimeProvider time, EngineTimeouts timeouts)
{
    private static readonly EngineAddress Address = new("/simulated/docker.sock");

    private readonly Lock _lock = new();
    private TaskCompletionSource _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _hang;
    private bool _isDown;

    public EngineTimeouts Deadlines => timeouts;

    public bool IsDown => Volatile.Read(ref _isDown);

    /// <summary>Delay before a call takes effect.</summary>
    public Func<EngineCallDescription, TimeSpan> Duration { get; set; } = _ => TimeSpan.Zero;

    /// <summary>Error to inject into a call; null lets it pass.</summary>
    public Func<EngineCallDescription, EngineException?> Fault { get; set; } = _ => null;

    public void GoDown()
    {
        TaskCompletionSource broken;
        lock (_lock)
        {
            _isDown = true;
            broken = _broken;
            _broken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        broken.TrySetResult();
        Resume();
    }

    public void ComeUp()
    {
        lock (_lock)
            _isDown = false;
    }

    public void Hang()
    {
        lock (_lock)
            _hang ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public void Resume()
    {
        TaskCompletionSource? hang;
        lock (_lock)
        {
            hang = _hang;
            _hang = null;
        }

        hang?.TrySetResult();
    }

    /// <summary>Returns when the call may take effect.</summary>
    public async Task EnterAsync(EngineCallDescription call, CancellationToken ct, TimeSpan? timeout = null)
    {
        ct.ThrowIfCancellationRequested();
        var limit = timeout ?? timeouts.Call;
        var (hang, _) = GetState(call);
        if (hang is not null)
        {
            try
            {
                await hang.WaitAsync(limit, time, ct);
            }
            catch (TimeoutException)
            {
                throw EngineException.CreateTimeout(call, Address, limit);
            }
        }

        if (Duration(call) is { Ticks: > 0 } duration)
            await DuringAsync(call, token => Task.Delay(duration, time, token), ct);
        GetState(call);
        if (Fault(call) is { } fault)
            throw fault;
    }

    /// <summary>Awaits a long operation, and aborts it when the engine goes down.</summary>
    public async Task DuringAsync(EngineCallDescription call, Func<CancellationToken, Task> work, CancellationToken ct)
    {
        var (_, broken) = GetState(call);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var working = work(stop.Token);
        if (await Task.WhenAny(working, broken) != working)
        {
            await stop.CancelAsync();
            await working.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
            throw Broken(call);
        }

        await working;
    }

    public static EngineException Broken(EngineCallDescription call) =>
        EngineException.CreateUnreachable(call, Address, "the connection broke", cause: null);

    private (Task? Hang, Task Broken) GetState(EngineCallDescription call)
    {
        lock (_lock)
        {
            return _isDown
                ? throw EngineException.CreateUnreachable(
                    call,
                    Address,
                    "no process is listening on the socket",
                    cause: null
                )
                : (_hang?.Task, _broken.Task);
        }
    }
}
