using Gantry.Model.Services;

namespace Gantry.Model.Stacks;

/// <summary>Something that exists only once in the cluster and is held by one object.</summary>
/// <param name="Name">As shown in messages, for example <c>port 80/tcp</c> or <c>network shop_default</c>.</param>
/// <param name="Address">The only address that a port is published on. Null means every address.</param>
/// <param name="IsPerNode">Others may hold it too, each on a different node: a port of mode host.</param>
public sealed record ExclusiveResourceClaim(string Name, string? Address = null, bool IsPerNode = false)
{
    public static ExclusiveResourceClaim FromPort(PublishedPort port) =>
        new(
            $"port {port.Published}/{port.Protocol.ToLowerInvariant()}",
            PublishedPort.IsEveryAddress(port.HostIp) ? null : port.HostIp,
            IsPerNode: port.Mode == PublishMode.Host
        );

    /// <summary>Two ports of mode host conflict only on the same node, which the scheduler prevents.</summary>
    public bool ConflictsWith(ExclusiveResourceClaim other) =>
        Name == other.Name && !(IsPerNode && other.IsPerNode) && PublishedPort.SharesAddress(Address, other.Address);

    public override string ToString() => Address is null ? Name : $"{Name} on {Address}";
}
