using System.Globalization;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>
/// A client that redeploys one stack during a fault and records the acknowledged changes. The stack has no replicas,
/// because the store is under test and not the engines.
/// </summary>
internal sealed class AcknowledgedWrites : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly string _stack = RandomStack.CreateName("written");
    private readonly CancellationTokenSource _end = new();
    private readonly ServerApi _api;
    private readonly Task _writing;
    private readonly List<string> _possible = [];

    public AcknowledgedWrites(ServerApi api)
    {
        _api = api;
        _writing = WriteAsync(_end.Token);
    }

    /// <summary>The number of changes that the server acknowledged.</summary>
    public int Count { get; private set; }

    /// <summary>
    /// Stops writing, and asserts that the store has the last acknowledged change or a later unanswered one.
    /// </summary>
    public async Task AssertKeptAsync(CancellationToken ct)
    {
        await _end.CancelAsync();
        await _writing;
        Assert.True(Count > 0, "The server acknowledged nothing.");

        // The server acknowledges the stack revision and updates the service shortly afterwards.
        string? retained = null;
        await Eventually.HoldsAsync(
            async token =>
            {
                retained = (await _api.GetServicesAsync(_stack, token))
                    .Select(s => s.Spec.Container.Environment.GetValueOrDefault("TAG"))
                    .SingleOrDefault();
                return retained is not null && _possible.Contains(retained);
            },
            Eventually.WaitTimeout,
            () =>
                Task.FromResult(
                    $"after {Count} acknowledged changes it is {string.Join(" or ", _possible)} that must be kept, not {retained ?? "nothing"}"
                ),
            ct
        );
        await _api.TryRemoveAsync(_stack, ct);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private async Task WriteAsync(CancellationToken end)
    {
        for (var number = 1; !end.IsCancellationRequested; number++)
        {
            var tag = number.ToString(CultureInfo.InvariantCulture);
            _possible.Add(tag);
            try
            {
                // Not cancellable, so that the last request also gets a response.
                await _api.DeployAsync(_stack, Composes.Sleeper(replicas: 0, tag), CancellationToken.None);
                _possible.RemoveRange(0, _possible.Count - 1);
                Count++;
            }
            catch (Exception ex) when (ex is HttpRequestException or TaskCanceledException)
            {
                // The server is down or died before it responded, so the change may or may not be stored.
            }

            await Task.Delay(Pause, TimeProvider.System, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
