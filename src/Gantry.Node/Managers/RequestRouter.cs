using Gantry.Client.Routes;
using Gantry.Manager.Transport;
using Gantry.Nodes.Http;
using Microsoft.AspNetCore.Http;

namespace Gantry.Nodes.Managers;

/// <summary>Gives each request to the term that this manager leads, or to its follower. Holds it while neither can serve it.</summary>
internal sealed class RequestRouter(TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(45);

    private volatile bool _isClosed;

    /// <summary>Null unless this manager leads.</summary>
    public ManagerTerm? Term { get; set; }

    /// <summary>Null unless this is one of several managers.</summary>
    public FollowerApi? Follower { get; set; }

    public bool HasLeader => Term is not null || Follower is { HasLeader: true };

    /// <summary>Disconnects the clients whose requests are held, now and later.</summary>
    public void Close() => _isClosed = true;

    public async Task ServeControlAsync(HttpContext http)
    {
        var start = time.GetTimestamp();
        do
        {
            if (Term is { } term && await term.TryServeAsync(http))
                return;
            if (Follower is { } follower && await follower.TryServeAsync(http))
                return;
        } while (await HoldAsync(http, start));
    }

    public async Task ServeTelemetryAsync(HttpContext http)
    {
        var start = time.GetTimestamp();
        RequestPipeline? telemetry;
        while ((telemetry = Term?.Telemetry ?? Follower?.Telemetry) is null)
        {
            if (!await HoldAsync(http, start))
                return;
        }

        await telemetry.InvokeAsync(http);
    }

    /// <returns>False if the request has ended instead.</returns>
    private async Task<bool> HoldAsync(HttpContext http, long start)
    {
        // With a long election timeout, a recovery may have to wait longer. The error would advise to run it.
        await Task.Delay(RetryDelay, time, CancellationToken.None);
        if (_isClosed || http.RequestAborted.IsCancellationRequested)
            http.Abort();
        else if (time.GetElapsedTime(start) > MaxHold && http.Request.Path != ClusterApi.Recover.Path)
            await ProblemResponseMiddleware.WriteAsync(http, ApiProblemFactory.CreateNoLeader().Problem);
        else
            return true;
        return false;
    }
}
