namespace Gantry.Model.Nodes;

/// <summary>
/// A subnet allocated to a network that the node cannot use, because another network or an interface of the machine
/// overlaps it.
/// </summary>
/// <param name="Subnet">CIDR. Only this subnet of the network is replaced.</param>
public sealed record SubnetConflict(string Network, string Subnet);
