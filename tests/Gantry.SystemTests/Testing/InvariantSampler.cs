using System.Globalization;
using Gantry.Worker.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// Checks invariants every 200 ms. Records slots with too many or too few running containers, changes to values that
/// must stay constant, and server state that goes backwards.
/// </summary>
internal sealed class InvariantSampler : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _end = new();
    private readonly Func<CancellationToken, Task<IReadOnlyList<ClusterContainer>>> _running;
    private readonly Func<CancellationToken, Task<IReadOnlyList<string>>> _unchanging;
    private readonly Func<CancellationToken, Task<string?>> _revision;
    private readonly List<string> _violations = [];
    private readonly long _start = TimeProvider.System.GetTimestamp();
    private readonly Task _sampling;
    private IReadOnlyList<string>? _first;
    private IReadOnlyList<string>? _seen;
    private string? _last;
    private int _samples;

    /// <param name="unchanging">
    /// Returns values that must be equal in every sample. If null, only slots are checked.
    /// </param>
    public InvariantSampler(
        ClusterOnEngine cluster,
        Func<CancellationToken, Task<IReadOnlyList<string>>>? unchanging = null
    )
        : this(
            async ct => [.. (await cluster.GetContainersAsync(ct)).Where(c => c.IsRunning)],
            unchanging ?? (_ => Task.FromResult<IReadOnlyList<string>>([])),
            _ => Task.FromResult<string?>(null)
        ) { }

    /// <param name="running">Returns the running containers of the whole cluster.</param>
    /// <param name="revision">Returns the server's state revision, or null if it does not respond.</param>
    public InvariantSampler(
        Func<CancellationToken, Task<IReadOnlyList<ClusterContainer>>> running,
        Func<CancellationToken, Task<IReadOnlyList<string>>> unchanging,
        Func<CancellationToken, Task<string?>> revision
    )
    {
        _running = running;
        _unchanging = unchanging;
        _revision = revision;
        _sampling = SampleAsync(_end.Token);
    }

    /// <summary>The current limit of running containers per slot.</summary>
    public int AtMost { get; set; } = 1;

    /// <summary>The slots that currently must have a running container.</summary>
    public IReadOnlyList<string> Needed { get; set; } = [];

    /// <summary>Stops sampling and fails if any invariant was violated.</summary>
    public async Task AssertHeldAsync()
    {
        await StopAsync();
        await _sampling;
        Assert.True(_samples > 0, "Nothing was sampled.");
        Assert.True(_violations.Count == 0, $"In {_samples} samples: {string.Join('\n', _violations)}");
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _sampling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private Task StopAsync() => _end.CancelAsync();

    private async Task SampleAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Interval, TimeProvider.System);
        try
        {
            while (await timer.WaitForNextTickAsync(ct))
            {
                // Read the limits first, so that a sample is not checked against limits tightened after it was taken.
                var (max, needed) = (AtMost, Needed);
                var slots = (await _running(ct)).ToLookup(c => c.Slot);
                foreach (var slot in slots.Where(s => s.Count() > Math.Max(max, AtMost)))
                    Remember($"slot {slot.Key} ran {string.Join(" and ", slot.Select(c => c.Name))}");
                foreach (var slot in needed.Where(s => !slots.Contains(s)))
                    Remember($"slot {slot} ran nowhere");
                await CompareAsync(ct);
                CompareRevision(await _revision(ct));
                _samples++;
            }
        }
        catch (Exception ex) when (ex is OperationCanceledException or EngineException && ct.IsCancellationRequested)
        {
            // Sampling was stopped.
        }
    }

    private async Task CompareAsync(CancellationToken ct)
    {
        var current = await _unchanging(ct);
        _first ??= current;
        if (!current.SequenceEqual(_first) && !current.SequenceEqual(_seen ?? []))
            Remember(
                $"gone: {string.Join(", ", _first.Except(current))}; new: {string.Join(", ", current.Except(_first))}"
            );
        _seen = current;
    }

    private void CompareRevision(string? now)
    {
        if (now is null)
            return;
        // A revision is an epoch and a number, so it parses as a version.
        if (_last is not null && Version.Parse(now) < Version.Parse(_last))
            Remember($"revision {_last} was followed by {now}");
        _last = now;
    }

    private void Remember(string violation)
    {
        if (_violations.Count < 20)
            _violations.Add(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{TimeProvider.System.GetElapsedTime(_start).TotalSeconds:0.0} s: {violation}"
                )
            );
    }
}
