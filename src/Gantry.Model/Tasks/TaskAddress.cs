namespace Gantry.Model.Tasks;

/// <summary>An address of a task on one network.</summary>
/// <param name="Network">The network's full name, for example <c>shop_default</c>.</param>
/// <param name="Address">Without prefix length. A task lists its IPv4 addresses before its IPv6 ones.</param>
public sealed record TaskAddress(string Network, string Address);
