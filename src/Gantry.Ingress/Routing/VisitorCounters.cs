using System.Net;
using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>Counts the requests to one destination by groups of client addresses. Thread-safe.</summary>
internal sealed class VisitorCounters
{
    /// <summary>One visitor has a whole /64 of IPv6.</summary>
    private const int MaxAddressBytes = 8;

    private readonly long[] _successes = new long[BackendTraffic.VisitorGroups];
    private readonly long[] _failures = new long[BackendTraffic.VisitorGroups];

    public void Count(IPAddress? client, bool isFailure)
    {
        Span<byte> address = stackalloc byte[16];
        client?.TryWriteBytes(address, out _);
        var sum = 0;
        foreach (var value in address[..MaxAddressBytes])
            sum += value;
        Interlocked.Increment(ref (isFailure ? _failures : _successes)[sum % BackendTraffic.VisitorGroups]);
    }

    public List<RequestCount> Read() =>
        [.. _successes.Zip(_failures, (successes, failures) => new RequestCount(successes + failures, failures))];
}
