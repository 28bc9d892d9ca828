using Gantry.Model.Networks;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>Gives a new node a unique name and a unique part of the address pool.</summary>
internal static class NodeNameAndIndexAllocator
{
    extension(Snapshot state)
    {
        /// <summary>The hostname, with a number appended if the name is taken.</summary>
        public string FindFreeNodeName(string hostname)
        {
            var name = hostname;
            for (var number = 2; state.FindNode(name) is not null; number++)
                name = $"{hostname}-{number}";
            return name;
        }

        /// <param name="address">Of a machine that is no node yet.</param>
        public int FindFreeNodeIndex(string? address = null)
        {
            var pool = state.Settings.AddressPool;

            // The mesh would take the route to a machine whose own address is in a node's part of the pool.
            var taken = state
                .Nodes.Select(n => n.Address)
                .Append(address)
                .Select(own => NodeSubnetCalculator.FindNodeIndex(pool, own))
                .Concat(state.Nodes.Select(n => (int?)n.Index))
                .ToHashSet();
            return Enumerable.Range(0, int.MaxValue).First(i => !taken.Contains(i));
        }
    }
}
