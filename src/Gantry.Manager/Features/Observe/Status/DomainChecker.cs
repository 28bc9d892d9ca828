using System.Net;
using System.Net.Sockets;
using Gantry.Model.Api;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Status;

/// <summary>Looks up whether the host names of a stack point at the cluster. The result never blocks a change.</summary>
internal sealed class DomainChecker(TimeProvider time)
{
    private const int MaxHosts = 100;
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    /// <param name="ownHost">The host under which the caller has reached the cluster. Behind NAT, no node knows that address.</param>
    public async Task<DomainReport> CheckAsync(Snapshot state, string stack, string ownHost, CancellationToken ct)
    {
        var hosts = state
            .GetServices(stack)
            .SelectMany(service => service.Spec.Ingress)
            .SelectMany(route => route.Hosts)
            .Distinct()
            .Take(MaxHosts)
            .ToList();
        var ownHosts = state.Nodes.SelectMany(node => node.Facts.Addresses.Append(node.Address)).Append(ownHost);
        var lookups = hosts.ConvertAll(host => ResolveAsync(host.Replace("*", "any", StringComparison.Ordinal), ct));
        var own = (
            await Task.WhenAll(ownHosts.Where(host => host != "").Distinct().Select(host => ResolveAsync(host, ct)))
        )
            .SelectMany(addresses => addresses ?? [])
            .ToHashSet();
        return new([.. hosts.Zip(await Task.WhenAll(lookups), (host, addresses) => ToStatus(host, addresses, own))]);
    }

    // One stray address is enough: a forgotten AAAA record breaks the site for some visitors, and the order of its certificate.
    private static DomainStatus ToStatus(string host, IPAddress[]? addresses, HashSet<IPAddress> own)
    {
        if (addresses is not [_, ..])
            return new(host, addresses is null ? DomainStatus.Unknown : DomainStatus.NoRecord, []);
        List<string> others = [.. addresses.Except(own).Select(address => $"{address}")];
        return new(host, others is [] ? DomainStatus.Here : DomainStatus.Elsewhere, others);
    }

    /// <returns>Null if there is no answer.</returns>
    private async Task<IPAddress[]?> ResolveAsync(string host, CancellationToken ct)
    {
        if (IPAddress.TryParse(host, out var address))
            return [address];
        try
        {
            return await Dns.GetHostAddressesAsync(host, ct).WaitAsync(LookupTimeout, time, ct);
        }
        catch (SocketException ex) when (ex.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData)
        {
            return [];
        }
        catch (Exception ex) when (ex is SocketException or TimeoutException or ArgumentException)
        {
            return null;
        }
    }
}
