using System.Globalization;
using Gantry.Manager.Changes;
using Gantry.Model.Events;
using Gantry.Model.Threading;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>
/// Records denied requests by user. The first attempt is recorded immediately and repeats are aggregated, so that
/// persistent attempts cannot push other events out of the store.
/// </summary>
internal sealed class DeniedRequestRecorder(StateStore store, TimeProvider time)
{
    private const int MaxPathLength = 200;

    /// <summary>
    /// The time between the first event and the next. It doubles after each event, which gives about a dozen events on
    /// the first day.
    /// </summary>
    private static readonly Backoff Intervals = new(TimeSpan.FromMinutes(1), TimeSpan.FromDays(1));

    /// <summary>Attempts since the last event, by user and route, and who made the last one.</summary>
    private readonly Dictionary<(string User, string Route), (int Count, Actor Last)> _repeated = [];

    public async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        await next(http);

        // Nodes are recorded by DeniedNodeRequestRecorder.
        var isDenied =
            http.Response.StatusCode == StatusCodes.Status403Forbidden
            || http.Features.Get<StackChangeOutcome.Forbidden>() is not null;
        if (
            isDenied
            && http.Features.Get<Caller>() is { Node: null } caller
            && http.GetEndpoint()?.DisplayName is { } route
        )
            await RecordAsync(caller.Actor, route, http.Request.Method, http.Request.Path.ToUriComponent());
    }

    /// <param name="route">The method and pattern of the route.</param>
    public Task RecordAsync(Actor actor, string route, string method, string path) =>
        RecordAsync(actor, route, $"{actor} is not allowed to {method} {Truncate(path)}: refused.");

    /// <summary>Records that a credential of another system was refused.</summary>
    /// <param name="reason">One of a few fixed texts, by which repeats are aggregated.</param>
    /// <param name="detail">May come from the caller.</param>
    public Task RecordLoginAsync(HttpContext http, string reason, string detail) =>
        RecordAsync(
            new Actor("anonymous", RouteAccessCheck.GetClientAddress(http)),
            $"log in ({reason})",
            $"A login was refused, because {reason}: {Truncate(detail)}"
        );

    public Task RecordWrongPasswordAsync(Actor actor) =>
        RecordAsync(actor, "log in (wrong password)", $"A login as {actor} was refused, because a password is wrong.");

    private static string Truncate(string text) =>
        string.Concat(text.Take(MaxPathLength).Where(c => !char.IsControl(c)))
        + (text.Length > MaxPathLength ? "…" : "");

    private async Task RecordAsync(Actor actor, string route, string message)
    {
        var key = (actor.Name, route);
        lock (_repeated)
        {
            if (_repeated.TryGetValue(key, out var known))
            {
                _repeated[key] = (known.Count + 1, actor);
                return;
            }

            _repeated.Add(key, (0, actor));
        }

        await WriteAsync(actor, message);
        _ = CountAsync(key);
    }

    /// <summary>Runs until a whole interval passes without an attempt.</summary>
    private async Task CountAsync((string User, string Route) key)
    {
        for (var round = 0; ; round++)
        {
            var pause = Intervals.GetDelay(round);
            await Task.Delay(pause, time);
            (int Count, Actor Last) repeated;
            lock (_repeated)
            {
                repeated = _repeated[key];
                _repeated[key] = repeated with { Count = 0 };
                if (repeated.Count == 0)
                {
                    _repeated.Remove(key);
                    return;
                }
            }

            await WriteAsync(
                repeated.Last,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{key.User} is not allowed to {key.Route}: refused {repeated.Count} more times in {pause.TotalMinutes:0} min."
                )
            );
        }
    }

    private async Task WriteAsync(Actor actor, string message)
    {
        try
        {
            await store.UpdateAsync(
                tx => tx.AddEvent(actor.CreateEvent(time.GetUtcNow(), EventType.RequestRefused, message)),
                CancellationToken.None
            );
        }
        catch (Exception ex) when (ex is StoreUnavailableException or ObjectDisposedException)
        {
            // The request is still refused.
        }
    }
}
