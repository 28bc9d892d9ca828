namespace Gantry.Manager.Features.Access.Users;

/// <summary>Remembers the nonces of recent requests to prevent replay attacks.</summary>
/// <param name="window">How long a signature is valid.</param>
internal sealed class RequestReplayGuard(TimeSpan window)
{
    private readonly Lock _lock = new();
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    private readonly Queue<(string Nonce, DateTimeOffset At)> _order = new();

    /// <returns>False if the signature was used before.</returns>
    public bool Add(string nonce, DateTimeOffset now)
    {
        lock (_lock)
        {
            while (_order.TryPeek(out var oldest) && now - oldest.At > window)
                _seen.Remove(_order.Dequeue().Nonce);
            if (!_seen.Add(nonce))
                return false;
            _order.Enqueue((nonce, now));
            return true;
        }
    }
}
