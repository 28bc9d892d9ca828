using System.Net;
using Gantry.Ingress.Connections;
using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>Periodically checks the health of one task for a route, until disposed.</summary>
internal sealed class DestinationHealthCheck : IDisposable
{
    private readonly PeriodicTimer _timer;

    // Start as healthy, because only ready tasks become destinations. Waiting for the first check could leave a route
    // without tasks during an update.
    private volatile bool _isHealthy = true;

    public DestinationHealthCheck(Destination destination, HealthCheckRequest request, TimeProvider time)
    {
        Destination = destination;
        _timer = new PeriodicTimer(request.Check.Interval, time);
        _ = RunAsync(request, time);
    }

    public Destination Destination { get; }

    public bool IsHealthy => _isHealthy;

    public void Dispose() => _timer.Dispose();

    private async Task RunAsync(HealthCheckRequest request, TimeProvider time)
    {
        do
        {
            using var timeoutCts = new CancellationTokenSource(request.Check.Interval, time);
            _isHealthy = await ProbeAsync(request, timeoutCts.Token);
        } while (await _timer.WaitForNextTickAsync(CancellationToken.None));
    }

    private async Task<bool> ProbeAsync(HealthCheckRequest request, CancellationToken ct)
    {
        if (!Destination.TryBegin())
            return false;
        try
        {
            using var message = new HttpRequestMessage(HttpMethod.Get, Destination.Origin + request.Check.Path)
            {
                Headers = { Host = request.Host },
                Version = Destination.Settings.IsH2c ? HttpVersion.Version20 : HttpVersion.Version11,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            using var response = await Destination.Client.SendAsync(message, ct);
            return response.StatusCode < HttpStatusCode.BadRequest;
        }
        catch (HttpRequestException ex) when (UndeliveredRequestException.FindIn(ex) is { WasReused: true })
        {
            return await ProbeAsync(request, ct);
        }
        catch (Exception)
        {
            // Loop boundary: any exception counts as a failed check, and the checks continue.
            return false;
        }
        finally
        {
            Destination.End();
        }
    }
}

/// <summary>The request that the ingress sends to check a task's health.</summary>
/// <param name="Host">
/// A host of the route, since programs refuse names that they do not know. Null uses the task's address.
/// </param>
internal sealed record HealthCheckRequest(IngressHealthCheck Check, string? Host);
