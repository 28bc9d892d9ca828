using Gantry.Model.Threading;

namespace Gantry.Cli.Client;

/// <summary>Paces the attempts to continue a broken stream, for up to a minute.</summary>
internal sealed class ReconnectBackoff(TimeProvider time)
{
    private static readonly Backoff RetryBackoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2));

    // A server restarts within seconds. After this time the user has to check.
    private static readonly TimeSpan ReconnectTimeout = TimeSpan.FromSeconds(60);

    private int _retries;
    private long _attemptedAt = time.GetTimestamp();
    private long? _brokenAt;
    private bool _hasConnected;

    /// <summary>Call this when the stream has delivered something.</summary>
    public void Reset() => (_hasConnected, _retries, _brokenAt) = (true, 0, null);

    /// <param name="wasOpen">Whether the server had begun its response.</param>
    /// <returns>Whether to reconnect. False for a stream that was never open.</returns>
    public bool RecordFailure(bool wasOpen)
    {
        // A stream can work for hours without delivering anything.
        if (wasOpen && time.GetElapsedTime(_attemptedAt) > RetryBackoff.Max)
            Reset();
        _hasConnected |= wasOpen;
        _brokenAt ??= time.GetTimestamp();
        return _hasConnected && time.GetElapsedTime(_brokenAt.Value) < ReconnectTimeout;
    }

    public async Task WaitAsync(CancellationToken ct)
    {
        await Task.Delay(RetryBackoff.GetDelay(_retries++), time, ct);
        _attemptedAt = time.GetTimestamp();
    }
}
