using System.Net;
using Gantry.Http;

namespace Gantry.Manager.Crypto;

/// <summary>
/// Allows ten failed logins per minute from an address or an IPv6 /64 network, which a single machine may own. Once a
/// user has ten failures from any source, each address gets one attempt. An attacker gains little from many addresses
/// and cannot lock the user out.
/// </summary>
internal sealed class LoginRateLimiter(TimeProvider time)
{
    private const int MaxFailures = 10;
    private const int MaxEntries = 10_000;
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, Attempts> _ofAddresses = [];

    // Keyed by hash, because user names are untrusted input and may be long.
    private readonly Dictionary<int, Attempts> _ofUsers = [];

    /// <summary>Counts an attempt before it is checked, so that concurrent attempts cannot exceed the limit.</summary>
    /// <param name="client">The client's address, or null for a local client.</param>
    /// <returns>How long the client must wait, or null if it may try to log in now.</returns>
    public TimeSpan? Begin(IPAddress? client, string user)
    {
        var (address, name, now) = (
            ClientAddress.ToRateLimitKey(client),
            user.GetHashCode(StringComparison.Ordinal),
            time.GetUtcNow()
        );
        lock (_lock)
        {
            var (ofAddress, ofUser) = (GetAttempts(_ofAddresses, address, now), GetAttempts(_ofUsers, name, now));
            if (ofAddress.Count >= (ofUser.Count >= MaxFailures ? 1 : MaxFailures))
                return ofAddress.Until - now;
            _ofAddresses[address] = ofAddress with { Count = ofAddress.Count + 1 };
            _ofUsers[name] = ofUser with { Count = ofUser.Count + 1 };
            return null;
        }
    }

    /// <summary>Removes a successful attempt from the count.</summary>
    public void RecordSuccess(IPAddress? client, string user)
    {
        lock (_lock)
        {
            RemoveAttempt(_ofAddresses, ClientAddress.ToRateLimitKey(client));
            RemoveAttempt(_ofUsers, user.GetHashCode(StringComparison.Ordinal));
        }
    }

    private static Attempts GetAttempts<TKey>(Dictionary<TKey, Attempts> attempts, TKey key, DateTimeOffset now)
        where TKey : notnull
    {
        if (attempts.Count >= MaxEntries)
        {
            foreach (var old in attempts.Where(a => a.Value.Until <= now).Select(a => a.Key).ToList())
                attempts.Remove(old);
        }

        return attempts.GetValueOrDefault(key) is { } known && known.Until > now
            ? known
            : new Attempts(0, now + Window);
    }

    private static void RemoveAttempt<TKey>(Dictionary<TKey, Attempts> attempts, TKey key)
        where TKey : notnull
    {
        if (attempts.GetValueOrDefault(key) is { } known)
            attempts[key] = known with { Count = known.Count - 1 };
    }

    private sealed record Attempts(int Count, DateTimeOffset Until);
}
