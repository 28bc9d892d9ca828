namespace Gantry.Cli.Client;

/// <summary>Paces the attempts to continue a broken stream, for up to a minute.</summary>
internal sealed class ReconnectBackoff(TimeProvider time)
{
    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    // A server restarts within seconds. After this time the user has to check.
    private static readonly TimeSpan ReconnectTimeout = TimeSpan.FromSeconds(60);

    private TimeSpan _delay = InitialDelay;
    private long _attemptedAt = time.GetTimestamp();
    private long? _brokenAt;
    private bool _hasConnected;

    /// <summary>Call this when the stream has delivered something.</summary>
    public void Reset() => (_hasConnected, _delay, _brokenAt) = (true, InitialDelay, null);

    /// <param name="wasOpen">Whether the server had begun its response.</param>
    /// <returns>Whether to reconnect. False for a stream that was never open.</returns>
    public bool RecordFailure(bool wasOpen)
    {
        // A stream can work for hours without delivering anything.
        if (wasOpen && time.GetElapsedTime(_attemptedAt) > MaxDelay)
            Reset();
        _hasConnected |= wasOpen;
        _brokenAt ??= time.GetTimestamp();
        return _hasConnected && time.GetElapsedTime(_brokenAt.Value) < ReconnectTimeout;
    }

    public async Task WaitAsync(CancellationToken ct)
    {
        await Task.Delay(_delay, time, ct);
        _delay = _delay * 2 < MaxDelay ? _delay * 2 : MaxDelay;
        _attemptedAt = time.GetTimestamp();
    }
}
