using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>Tracks the queries that wait for an upstream resolver and limits how many each client can have.</summary>
internal sealed class PendingUpstreamQueries
{
    // If an upstream is down, a query waits for seconds. A thousand of them cost a few megabytes and a thousand
    // sockets; one client may have a tenth.
    private const int MaxTotal = 1_000;
    private const int MaxPerClient = 100;

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, int> _perClient = [];
    private readonly Dictionary<long, Task> _running = [];
    private long _lastTicket;

    /// <param name="forward">Must handle its own exceptions.</param>
    /// <returns>False if too many are already running; nothing was started then.</returns>
    public bool TryRun(IPAddress client, Func<Task> forward)
    {
        lock (_lock)
        {
            var ofClient = _perClient.GetValueOrDefault(client);
            if (_running.Count >= MaxTotal || ofClient >= MaxPerClient)
                return false;
            _perClient[client] = ofClient + 1;

            // Added under the lock, so that a forward that ends at once waits here before it is removed again.
            var ticket = ++_lastTicket;
            _running.Add(ticket, RunAsync(ticket, client, forward));
            return true;
        }
    }

    public Task WaitForAllAsync()
    {
        lock (_lock)
            return Task.WhenAll(_running.Values);
    }

    private async Task RunAsync(long ticket, IPAddress client, Func<Task> forward)
    {
        await Task.Yield();
        try
        {
            await forward();
        }
        finally
        {
            Forget(ticket, client);
        }
    }

    private void Forget(long ticket, IPAddress client)
    {
        lock (_lock)
        {
            _running.Remove(ticket);
            if (--_perClient[client] == 0)
                _perClient.Remove(client);
        }
    }
}
