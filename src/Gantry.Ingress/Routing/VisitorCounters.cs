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
    private long _connections;
    private volatile bool _hasAnswered;

    public void CountConnection() => Interlocked.Increment(ref _connections);

    /// <summary>Call it for the headers: a stream is counted only when it has ended.</summary>
    public void MarkAnswered()
    {
        // All cores would otherwise compete for this cache line.
        if (!_hasAnswered)
            _hasAnswered = true;
    }

    public void Count(IPAddress? client, bool isFailure)
    {
        Span<byte> address = stackalloc byte[16];
        client?.TryWriteBytes(address, out _);
        var sum = 0;
        foreach (var value in address[..MaxAddressBytes])
            sum += value;
        Interlocked.Increment(ref (isFailure ? _failures : _successes)[sum % BackendTraffic.VisitorGroups]);
    }

    public BackendTraffic Read(string address, int port) =>
        new(
            address,
            port,
            [.. _successes.Zip(_failures, (successes, failures) => new RequestCount(successes + failures, failures))]
        )
        {
            Connections = Volatile.Read(ref _connections),
            HasAnswered = _hasAnswered,
        };
}
