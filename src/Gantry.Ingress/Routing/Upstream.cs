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

    private IReadOnlyList<Destination> Healthy =>
        Checks is null ? destinations : [.. Checks.Where(c => c.IsHealthy).Select(c => c.Destination)];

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
        return preferred is not null && left.FirstOrDefault(d => d.Id == preferred) is { } before
            ? before
            : SelectByPolicy(left, client);
    }

    private Destination SelectByPolicy(IReadOnlyList<Destination> left, IPAddress? client) =>
        Policy switch
        {
            LoadBalancingPolicy.LeastRequests => SelectLeastRequests(left),
            LoadBalancingPolicy.Random => left[RandomNumberGenerator.GetInt32(left.Count)],
            LoadBalancingPolicy.PowerOfTwo => SelectLeastRequests([
                left[RandomNumberGenerator.GetInt32(left.Count)],
                left[RandomNumberGenerator.GetInt32(left.Count)],
            ]),
            LoadBalancingPolicy.Hash => left[(int)(ComputeHash(client) % (uint)left.Count)],
            LoadBalancingPolicy.RoundRobin or LoadBalancingPolicy.Unrecognized or _ => left[
                (int)(Interlocked.Increment(ref _next) % (uint)left.Count)
            ],
        };

    // Rotate the starting point, or the first destination would get all requests of an idle service.
    private Destination SelectLeastRequests(IReadOnlyList<Destination> left)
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

    private static uint ComputeHash(IPAddress? client) =>
        BitConverter.ToUInt32(SHA256.HashData((client ?? IPAddress.None).GetAddressBytes()));
}
