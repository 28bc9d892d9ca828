using System.Net;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>
/// Chooses the addresses of containers on networks where files fix some for certain tasks, and where the node has
/// blocks of a subnet that all nodes share. The engine would give fixed ones to whichever container starts first, and
/// knows only one block.
/// </summary>
internal sealed class ContainerAddressAllocator(IEngine engine)
{
    /// <summary>
    /// Where the search continues in each range: the next container gets another address, even before the engine lists
    /// the last.
    /// </summary>
    private readonly Dictionary<IPNetwork, UInt128> _next = [];
    private readonly SlotAddressSelector _slots = new();

    /// <returns>
    /// The attachment with addresses of its own where the network has fixed ones or reserved ones or blocks, or the slot has data;
    /// otherwise unchanged.
    /// </returns>
    /// <exception cref="SubnetUnavailableException">All addresses of the node's blocks are in use.</exception>
    public async Task<NetworkAttachment> ChooseAsync(
        AssignedTask task,
        NetworkAttachment attachment,
        AssignedNetwork network,
        IReadOnlyList<string> reserved,
        CancellationToken ct
    )
    {
        // A container with a MAC address cannot be given its address again at a restart.
        var mustChoose = (reserved, task.Container.MacAddress, attachment.MacAddress) is not ([], null, null);
        var keepsSlotAddress = task is { NeedsExclusiveStorage: true, MayOverlap: false };
        if (
            network.Spec.External
            || (network, keepsSlotAddress, mustChoose)
                is ({ FixedAddresses: [], Blocks: [], Ipv6Subnet: null }, false, false)
        )
            return attachment;
        var containers = await engine.Containers.ListAsync(EngineObjectFilter.None, all: true, ct);
        var endpoints = containers
            .Where(c => c.State != "exited")
            .Select(c => c.NetworkSettings?.Networks.GetValueOrDefault(attachment.Network))
            .OfType<EndpointSettings>();
        var taken = endpoints
            .SelectMany(e => new[] { e.IpAddress, e.Ipv6Address, e.Addresses?.Ipv4Address, e.Addresses?.Ipv6Address })
            .Concat(network.FixedAddresses)
            .Concat(reserved)
            .Select(text => IPAddress.TryParse(text, out var address) ? address : null)
            .OfType<IPAddress>()
            .ToList();
        return attachment with
        {
            Ipv4Address = attachment.Ipv4Address
                ?? (keepsSlotAddress ? _slots.Select(task, network, containers) : null)
                ?? AllocateIpv4(network, taken, mustChoose),
            Ipv6Address = attachment.Ipv6Address ?? await AllocateIpv6Async(network, taken, ct),
        };
    }

    private string? AllocateIpv4(AssignedNetwork network, List<IPAddress> taken, bool mustChoose)
    {
        var ipam = network.Spec.Addresses;
        return network switch
        {
            // The engine fills the lower half first, so it will not want this one.
            { Subnet: { } subnet, Blocks: [], FixedAddresses: [] } when mustChoose => FindFreeAddress(
                subnet,
                [GetUpperHalf(ipam?.IpRange ?? subnet)],
                ipam,
                taken
            ),
            { Subnet: null } or { Blocks: [], FixedAddresses: [] } => null,
            { Blocks: [] } => FindFreeAddress(network.Subnet, [ipam?.IpRange ?? network.Subnet], ipam, taken),
            _ => FindFreeAddress(network.Subnet, network.Blocks, ipam, taken)
                ?? throw SubnetUnavailableException.CreateExhausted(network.Spec.Name, network.Problem),
        };
    }

    private static string GetUpperHalf(string cidr)
    {
        var range = IPNetwork.Parse(cidr);
        return $"{range.Split(Math.Max(0, range.GetHostBits() - 1)).Last()}";
    }

    private async Task<string?> AllocateIpv6Async(AssignedNetwork network, List<IPAddress> taken, CancellationToken ct)
    {
        if (network.Ipv6Subnet is not { } subnet)
            return network is { Spec.Ipv6Subnet: { } own, FixedAddresses.Count: > 0 }
                ? FindFreeAddress(own, [network.Spec.Ipv6Addresses?.IpRange ?? own], network.Spec.Ipv6Addresses, taken)
                : null;

        // A network keeps the subnet that it was created with, whatever its file says later.
        var existing = await engine.Networks.InspectAsync(network.Spec.Name, ct);
        if (
            existing.Addressing?.Config?.Any(pool =>
                IPNetwork.TryParse(pool.Subnet, out var range) && range == IPNetwork.Parse(subnet)
            ) != true
        )
            return null;
        return FindFreeAddress(subnet, network.Ipv6Blocks, network.Spec.Ipv6Addresses, taken)
            ?? throw SubnetUnavailableException.CreateIpv6Exhausted(network.Spec.Name, subnet);
    }

    /// <param name="parts">The parts of the subnet to search, in CIDR notation.</param>
    /// <returns>Null if no address is free.</returns>
    private string? FindFreeAddress(string subnet, IReadOnlyList<string> parts, IpamSpec? ipam, List<IPAddress> taken)
    {
        HashSet<IPAddress> unusable =
        [
            .. taken,
            .. NetworkSubnetCalculator.GetReservedAddresses(IPNetwork.Parse(subnet), ipam),
        ];
        return parts
            .Select(part => FindFreeAddress(IPNetwork.Parse(part), unusable))
            .FirstOrDefault(address => address is not null)
            ?.ToString();
    }

    private IPAddress? FindFreeAddress(IPNetwork range, HashSet<IPAddress> unusable)
    {
        lock (_next)
        {
            var start = _next.GetValueOrDefault(range);
            for (UInt128 step = 0; step < range.GetSize() && step <= (UInt128)unusable.Count; step++)
            {
                var index = (start + step) % range.GetSize();
                if (unusable.Contains(range.GetAddressAt(index)))
                    continue;
                _next[range] = index + 1;
                return range.GetAddressAt(index);
            }
        }

        return null;
    }
}
