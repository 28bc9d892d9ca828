using System.Net;
using System.Security.Cryptography;
using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>Balances the requests of a route across its tasks.</summary>
/// <param name="service"><c>stack_service</c></param>
internal sealed class Upstream(string service, IReadOnlyList<Destination> destinations)
{
    private uint _next;

    public string Service => service;

    public bool IsEmpty => Checks is null ? destinations.Count == 0 : !Checks.Any(c => c.IsHealthy);

    /// <summary>One health check per destination, or null if the route has none.</summary>
    public IReadOnlyList<DestinationHealthCheck>? Checks { get; init; }

    private IReadOnlyList<Destination> Healthy =>
        Checks is null ? destinations : [.. Checks.Where(c => c.IsHealthy).Select(c => c.Destination)];

    public LoadBalancingPolicy Policy { get; init; }

    /// <summary>Whether requests are held until the route is resumed.</summary>
    public bool IsPaused { get; init; }

    /// <inheritdoc cref="IngressBackendService.ExpectsTask"/>
    public bool ExpectsTask { get; init; }

    /// <param name="client">The client's address; null if it is unknown.</param>
    /// <param name="preferred">The <see cref="Destination.Id"/> that answered this client before, or null.</param>
    /// <param name="tried">Destinations that failed for this request.</param>
    /// <returns>Null if no destination is left.</returns>
    public Destination? Choose(IPAddress? client, string? preferred, IReadOnlyCollection<Destination> tried)
    {
        var candidates = tried.Count == 0 ? Healthy : [.. Healthy.Except(tried)];
        if (candidates.Any(d => d.IsFailing) && candidates.Where(d => !d.IsFailing).ToList() is { Count: > 0 } working)
            candidates = working;
        if (candidates.Count <= 1)
            return candidates.Count == 0 ? null : candidates[0];
        return preferred is not null && candidates.FirstOrDefault(d => d.Id == preferred) is { } sticky
            ? sticky
            : SelectByPolicy(candidates, client);
    }

    private Destination SelectByPolicy(IReadOnlyList<Destination> candidates, IPAddress? client) =>
        Policy switch
        {
            LoadBalancingPolicy.LeastRequests => SelectLeastRequests(candidates),
            LoadBalancingPolicy.Random => candidates[RandomNumberGenerator.GetInt32(candidates.Count)],
            LoadBalancingPolicy.PowerOfTwo => SelectLeastRequests([
                candidates[RandomNumberGenerator.GetInt32(candidates.Count)],
                candidates[RandomNumberGenerator.GetInt32(candidates.Count)],
            ]),
            LoadBalancingPolicy.Hash => candidates[(int)(ComputeHash(client) % (uint)candidates.Count)],
            LoadBalancingPolicy.RoundRobin or LoadBalancingPolicy.Unrecognized or _ => candidates[
                (int)(Interlocked.Increment(ref _next) % (uint)candidates.Count)
            ],
        };

    // Rotate the starting point, or the first destination would get all requests of an idle service.
    private Destination SelectLeastRequests(IReadOnlyList<Destination> candidates)
    {
        var start = Interlocked.Increment(ref _next);
        var least = candidates[(int)(start % (uint)candidates.Count)];
        foreach (var destination in candidates)
        {
            if (destination.Requests < least.Requests)
                least = destination;
        }

        return least;
    }

    private static uint ComputeHash(IPAddress? client) =>
        BitConverter.ToUInt32(SHA256.HashData((client ?? IPAddress.None).GetAddressBytes()));
}
