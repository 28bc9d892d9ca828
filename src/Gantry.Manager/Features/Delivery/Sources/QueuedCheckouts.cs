using System.Collections.Concurrent;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>
/// Passes a checkout from the request that queues a build to that build. A build that finds none downloads its commit again: after a
/// failover, a long wait for a builder, or an interruption.
/// </summary>
internal sealed class QueuedCheckouts(TimeProvider time) : IDisposable
{
    /// <summary>Bounds the disk space of builds that wait, or never start.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<(string Stack, string Commit), Entry> _entries = [];

    public void Add(string stack, CommitCheckout checkout)
    {
        var key = (stack, checkout.Commit.Id);
        Drop(key);
        checkout.Client.AddOwner();
        var entry = new Entry(
            checkout,
            time.CreateTimer(_ => Drop(key), state: null, Lifetime, Timeout.InfiniteTimeSpan)
        );
        if (_entries.TryAdd(key, entry))
            return;
        entry.Expiry.Dispose();
        checkout.Client.Dispose();
    }

    /// <returns>Null if there is none. Otherwise the caller must dispose its <see cref="CommitCheckout.Client"/>.</returns>
    public CommitCheckout? Take(string stack, string commit)
    {
        if (!_entries.TryRemove((stack, commit), out var entry))
            return null;
        entry.Expiry.Dispose();
        return entry.Checkout;
    }

    public void Dispose()
    {
        foreach (var key in _entries.Keys)
            Drop(key);
    }

    private void Drop((string Stack, string Commit) key)
    {
        try
        {
            Take(key.Stack, key.Commit)?.Client.Dispose();
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // On a timer's thread, this would end the process. The next leader's term deletes what is left.
        }
    }

    private sealed record Entry(CommitCheckout Checkout, ITimer Expiry);
}
