using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>Stores the networks and volumes that the files of a stack declare.</summary>
internal static class StackResourceExtensions
{
    /// <summary>Creates the network, or gives it this spec.</summary>
    public static void DeriveNetwork(this Transaction tx, string stack, NetworkSpec spec)
    {
        var existing = tx.State.FindNetwork(spec.Name);

        // A network that this stack only shares keeps its spec.
        if (spec.External && existing is { Spec.External: false } && existing.Stack != stack)
            return;
        var network = new Network(spec.External ? null : stack, spec, new Dictionary<NodeId, string>());
        tx.Put(existing is null ? network : WithKnownAddresses(existing, network));
    }

    private static Network WithKnownAddresses(Network existing, Network network) =>
        network with
        {
            Subnets = existing.Subnets,
            Blocks = network.Spec.HasOneSubnet ? existing.Blocks : network.Blocks,
            Ipv6Blocks =
                network.Spec.EnableIpv6 && network.Spec.Ipv6Subnet == existing.Spec.Ipv6Subnet
                    ? existing.Ipv6Blocks
                    : network.Ipv6Blocks,
        };

    /// <summary>Creates the volumes, or gives them these specs.</summary>
    public static void DeriveVolumes(this Transaction tx, string stack, IReadOnlyList<VolumeSpec> specs)
    {
        foreach (var spec in specs.TakeWhile(_ => !tx.IsFull))
        {
            var existing = tx.State.FindVolume(spec.Name);

            // As with networks, using a volume as external does not change its owner.
            if (
                existing is { IsStandalone: true }
                || (spec.External && existing is { Stack: { } owner } && owner != stack)
            )
                continue;
            tx.Put(
                (existing ?? new Volume(null, spec, [])) with
                {
                    Stack = spec.External ? null : stack,
                    Spec = spec,
                    IsRemoved = false,
                }
            );
        }
    }
}
