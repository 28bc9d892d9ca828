using System.Net;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>
/// Gives a slot with data the same IPv4 address each time that it starts on this node. Redis Cluster, for one, stores the
/// addresses of its members. Thread-safe.
/// </summary>
internal sealed class SlotAddressSelector
{
    /// <summary>The slot that had each address last. The engine does not list a container that is being created.</summary>
    private readonly Dictionary<(string Network, IPAddress Address), string> _owners = [];

    /// <param name="containers">All containers of the node, including stopped ones.</param>
    /// <returns>Null if no such address is free.</returns>
    public string? Select(AssignedTask task, AssignedNetwork network, IReadOnlyList<ContainerSummary> containers)
    {
        var (slot, name) = ($"{task.Stack}_{task.Service}.{task.Slot}", network.Spec.Name);
        var uses = ListUses(name, containers);
        var taken = uses.Where(use => use.IsActive && use.Slot != slot)
            .Select(use => use.Address)
            .Union(network.FixedAddresses.Select(IPAddress.Parse))
            .ToList();
        lock (_owners)
        {
            uses.ForEach(use => _owners[(name, use.Address)] = use.Slot);
            if (network.Blocks.Count > 0)
                return uses.FindLast(use =>
                        use.Slot == slot && !taken.Contains(use.Address) && IsInBlocks(network, use.Address)
                    )
                    .Address?.ToString();

            var free = ListCandidates(task, network, taken.Count).Except(taken).ToList();
            if (
                (
                    free.Find(address => _owners.GetValueOrDefault((name, address)) == slot)
                    ?? free.Find(address => !_owners.ContainsKey((name, address)))
                )
                is not { } chosen
            )
                return null;
            _owners[(name, chosen)] = slot;
            return $"{chosen}";
        }
    }

    private static bool IsInBlocks(AssignedNetwork network, IPAddress address) =>
        network.Blocks.Any(block => IPNetwork.Parse(block).Contains(address));

    // The engine assigns the lowest free address, so it leaves the upper half alone until the subnet is half full. The order
    // depends only on the slot, which thus finds its address again after all its containers were removed.
    private static IEnumerable<IPAddress> ListCandidates(AssignedTask task, AssignedNetwork network, int used)
    {
        if (network is not { Spec: { IsBridge: true, Subnet: null }, Subnet: { } text })
            return [];
        var subnet = IPNetwork.Parse(text);
        var half = (uint)subnet.GetSize() / 2;
        var start = (uint)(StableHash.Compute(task.Stack, task.Service, 0) % half) + (uint)task.Slot;
        return Enumerable
            .Range(0, used < half / 2 ? (int)half - 1 : 0)
            .Select(step => subnet.GetAddressAt(half + ((start + (uint)step) % (half - 1))));
    }

    private static List<(string Slot, IPAddress Address, bool IsActive)> ListUses(
        string network,
        IReadOnlyList<ContainerSummary> containers
    ) =>
        [
            .. from container in containers.OrderBy(container => container.Created)
            let endpoint = container.NetworkSettings?.Networks.GetValueOrDefault(network)
            let address = endpoint?.Addresses?.Ipv4Address ?? endpoint?.IpAddress
            where !string.IsNullOrEmpty(address)
            select (GetSlot(container.Labels), IPAddress.Parse(address), container.State != "exited"),
        ];

    private static string GetSlot(IReadOnlyDictionary<string, string> labels) =>
        $"{labels.GetValueOrDefault(GantryObjectLabels.Stack)}_{labels.GetValueOrDefault(GantryObjectLabels.Service)}.{labels.GetValueOrDefault(GantryObjectLabels.Slot, "0")}";
}
