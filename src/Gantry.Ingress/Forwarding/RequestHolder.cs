using Gantry.Ingress.Routing;
using Microsoft.AspNetCore.Http;

namespace Gantry.Ingress.Forwarding;

/// <summary>
/// Finds the routes of requests, and lets them wait while their service is paused, or its task is replaced. Their bodies stay
/// unread meanwhile. See decision 0099.
/// </summary>
internal sealed class RequestHolder(TimeProvider time)
{
    /// <summary>Each may have a full read-ahead buffer, so they need at most 128 MB.</summary>
    private const int MaxWaitingForTasks = 2_000;

    /// <summary>As long as most clients wait.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    /// <summary>No new table announces that a task has begun to listen.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private volatile ActiveTable _current = new(IngressRouteTable.Empty);
    private int _waitingForTasks;

    public IngressRouteTable Table => _current.Table;

    /// <summary>Replaces the route table, and wakes the requests that wait.</summary>
    public void Use(IngressRouteTable table)
    {
        var before = _current;
        _current = new ActiveTable(table);
        before.Replaced.SetResult();
    }

    /// <summary>Waits while the service is paused, up to a time limit.</summary>
    public ValueTask<ServiceRoute?> FindAsync(HttpContext http) => FindAsync(http, time.GetTimestamp());

    /// <summary>Waits for the next moment at which a task may accept the request.</summary>
    /// <param name="since">The timestamp of the request's first attempt.</param>
    /// <returns>Its route as it is then; null if the request must fail.</returns>
    public async ValueTask<ServiceRoute?> WaitForTaskAsync(HttpContext http, ServiceRoute route, long since)
    {
        if (!route.Upstream.ExpectsTask || time.GetElapsedTime(since) >= MaxWait)
            return null;
        try
        {
            if (Interlocked.Increment(ref _waitingForTasks) > MaxWaitingForTasks)
                return null;
            await WaitForTableAsync(_current, RetryInterval, http.RequestAborted);
            var next = await FindAsync(http, since);

            // The request has passed only the checks of its first route.
            return next is { Upstream.IsPaused: false } && next.Gate == route.Gate && HasSameAuthentication(next, route)
                ? next
                : null;
        }
        finally
        {
            Interlocked.Decrement(ref _waitingForTasks);
        }
    }

    // HttpRequest.Host would decode an international name, which routes have in its ASCII form.
    public static string GetHostName(HttpRequest request) => new HostString(request.Headers.Host.ToString()).Host;

    private static bool HasSameAuthentication(ServiceRoute one, ServiceRoute other) =>
        one.Rule.ForwardAuth?.Address == other.Rule.ForwardAuth?.Address;

    private async ValueTask<ServiceRoute?> FindAsync(HttpContext http, long since)
    {
        var (host, path) = (GetHostName(http.Request), http.Request.Path.Value ?? "/");
        while (true)
        {
            var current = _current;
            var route = current.Table.Find(host, path);
            var remaining = MaxWait - time.GetElapsedTime(since);
            if (route is not { Upstream.IsPaused: true } || remaining <= TimeSpan.Zero)
                return route;
            await WaitForTableAsync(current, remaining, http.RequestAborted);
        }
    }

    private async Task WaitForTableAsync(ActiveTable current, TimeSpan limit, CancellationToken ct)
    {
        await current.Replaced.Task.WaitAsync(limit, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
    }

    private sealed record ActiveTable(IngressRouteTable Table)
    {
        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
