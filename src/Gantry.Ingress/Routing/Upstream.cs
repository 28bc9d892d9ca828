using System.Net;
using System.Security.Cryptography;
using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>The tasks that answer a route, and which of them gets the next request.</summary>
/// <param name="service"><c>stack_service</c></param>
internal sealed class Upstream(string service, IReadOnlyList<Destination> destinations)
{
    private uint _next;

    public string Service => service;

    public bool IsEmpty => Checks is null ? destinations.Count == 0 : !Checks.Any(c => c.IsHealthy);

    /// <summary>One for each destination. Null: the route has no health check.</summary>
    public IReadOnlyList<DestinationHealthCheck>? Checks { get; init; }

    private IReadOnlyList<Destination> Healthy => Checks is null ? destinations : [.. Checks.Where(c => c.IsHealthy).Select(c => c.Destination)];

    public LoadBalancingPolicy Policy { get; init; }

    /// <summary>Requests wait.</summary>
    public bool IsPaused { get; init; }

    /// <param name="client">Null: unknown.</param>
    /// <param name="preferred">The <see cref="Destination.Id"/> that answered this client before; null: none.</param>
    /// <param name="tried">Destinations that failed for this request.</param>
    /// <returns>Null if there is none left.</returns>
    public Destination? Choose(IPAddress? client, string? preferred, IReadOnlyCollection<Destination> tried)
    {
        var left = tried.Count == 0 ? Healthy : [.. Healthy.Except(tried)];
        if (left.Any(d => d.IsFailing) && left.Where(d => !d.IsFailing).ToList() is { Count: > 0 } working)
            left = working;
        if (left.Count <= 1)
            return left.Count == 0 ? null : left[0];
        return preferred is not null && left.FirstOrDefault(d => d.Id == preferred) is { } before ? before : ByPolicy(left, client);
    }

    private Destination ByPolicy(IReadOnlyList<Destination> left, IPAddress? client) => Policy switch
    {
        LoadBalancingPolicy.LeastRequests => LeastOf(left),
        LoadBalancingPolicy.Random => left[RandomNumberGenerator.GetInt32(left.Count)],
        LoadBalancingPolicy.PowerOfTwo => LeastOf([left[RandomNumberGenerator.GetInt32(left.Count)], left[RandomNumberGenerator.GetInt32(left.Count)]]),
        LoadBalancingPolicy.Hash => left[(int)(HashOf(client) % (uint)left.Count)],
        LoadBalancingPolicy.RoundRobin or LoadBalancingPolicy.Unrecognized or _ => left[(int)(Interlocked.Increment(ref _next) % (uint)left.Count)],
    };

    // Begins each time with another one, or the first would get all requests of a quiet service.
    private Destination LeastOf(IReadOnlyList<Destination> left)
    {
        var start = Interlocked.Increment(ref _next);
        var least = left[(int)(start % (uint)left.Count)];
        foreach (var destination in left)
        {
            if (destination.Requests < least.Requests)
                least = destination;
        }

        return least;
    }

    private static uint HashOf(IPAddress? client) => BitConverter.ToUInt32(SHA256.HashData((client ?? IPAddress.None).GetAddressBytes()));
}

/// <summary>Asks one task again and again whether it can answer a route, until it is disposed.</summary>
internal sealed class DestinationHealthCheck : IDisposable
{
    private readonly PeriodicTimer _timer;

    // The task is ready, or it would not be here: waiting for a first answer would leave an update without any task.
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
            using var late = new CancellationTokenSource(request.Check.Interval, time);
            _isHealthy = await PassesAsync(request, late.Token);
        }
        while (await _timer.WaitForNextTickAsync(CancellationToken.None));
    }

    private async Task<bool> PassesAsync(HealthCheckRequest request, CancellationToken ct)
    {
        if (!Destination.TryBegin())
            return false;
        try
        {
            using var message = new HttpRequestMessage(HttpMethod.Get, Destination.Prefix + request.Check.Path[1..])
            {
                Headers = { Host = request.Host },
                Version = request.IsH2c ? HttpVersion.Version20 : HttpVersion.Version11,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            using var response = await Destination.Client.SendAsync(message, ct);
            return response.StatusCode < HttpStatusCode.BadRequest;
        }
        catch (Exception)
        {
            // Loop boundary: however it failed, the task has not answered, and the next check must come.
            return false;
        }
        finally
        {
            Destination.End();
        }
    }
}

/// <param name="Host">A host of the route, since programs refuse names that they do not know. Null: the task's address.</param>
internal sealed record HealthCheckRequest(IngressHealthCheck Check, string? Host, bool IsH2c);
