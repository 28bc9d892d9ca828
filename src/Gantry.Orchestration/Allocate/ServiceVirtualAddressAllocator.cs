using System.Net;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Allocate;

/// <summary>
/// Assigns each service a virtual address on each of its networks. The address stays the same when replicas change,
/// because many programs resolve a name only once. Idempotent.
/// </summary>
internal static class ServiceVirtualAddressAllocator
{
    public static void Assign(Transaction tx, IEnumerable<ServiceId> services)
    {
        if (NodeSubnetCalculator.GetVirtualRange(tx.State.Settings.AddressPool) is not { } range)
            return;
        HashSet<string>? taken = null;
        foreach (var id in services.TakeWhile(_ => !tx.IsFull))
        {
            if (tx.State.Find(id) is not { IsRemoved: false } service)
                continue;
            var networks = GetNetworks(tx.State, service);
            if (networks.Count == service.VirtualAddresses.Count && networks.All(n => IsGiven(service, n, range)))
                continue;
            taken ??= [.. tx.State.Services.SelectMany(s => s.VirtualAddresses.Values)];
            var specified = new Dictionary<string, string>();
            foreach (var network in networks)
            {
                if (
                    (
                        IsGiven(service, network, range)
                            ? service.VirtualAddresses[network]
                            : FindFreeAddress(range, service, network, taken)
                    ) is
                    { } address
                )
                    specified[network] = address;
            }

            if (specified.Count != service.VirtualAddresses.Count || specified.Except(service.VirtualAddresses).Any())
                tx.Put(service with { VirtualAddresses = specified });
        }
    }

    private static List<string> GetNetworks(Snapshot state, Service service) =>
        service.Spec is { Mode: ServiceMode.Replicated or ServiceMode.Global, EndpointMode: null or EndpointMode.Vip }
        && service.OneOffOf is null
            ?
            [
                .. service
                    .Container.Networks.Select(n => n.Network)
                    .Distinct()
                    .Where(n => state.FindNetwork(n) is { Spec.SpansNodes: true }),
            ]
            : [];

    private static bool IsGiven(Service service, string network, IPNetwork range) =>
        service.VirtualAddresses.TryGetValue(network, out var address) && range.Contains(IPAddress.Parse(address));

    /// <returns>Null if all are in use: the name then resolves to the replicas' addresses.</returns>
    // Derived from the name, so that a stack that is removed and redeployed gets the same addresses if they are free.
    private static string? FindFreeAddress(IPNetwork range, Service service, string network, HashSet<string> taken)
    {
        var capacity = (1u << (32 - range.PrefixLength)) - 2;
        var start = (uint)(StableHash.Compute(service.FullName, network, 0) % capacity);
        for (var i = 0u; i < capacity; i++)
        {
            var address = $"{range.GetAddressAt(1 + ((start + i) % capacity))}";
            if (taken.Add(address))
                return address;
        }

        return null;
    }
}
