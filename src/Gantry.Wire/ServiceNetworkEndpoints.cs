using System.Text.Json.Serialization;
using Gantry.Model.Networks;

namespace Gantry.Wire;

/// <summary>A service as seen on one network. Without replicas, the name exists but has no addresses.</summary>
/// <param name="Aliases">Further names of the service on this network.</param>
public sealed record ServiceNetworkEndpoints(
    string Stack,
    string Service,
    IReadOnlyList<string> Aliases,
    [property: JsonConverter(typeof(ReplicaAddressesConverter))] IReadOnlyList<ReplicaAddress> Replicas
)
{
    /// <summary>The address that stands for all replicas. Null: the name resolves to theirs.</summary>
    public string? VirtualAddress { get; init; }

    /// <summary>The same replicas by their IPv6 addresses. Null: they have none.</summary>
    [JsonConverter(typeof(ReplicaAddressesConverter))]
    public IReadOnlyList<ReplicaAddress>? Ipv6Replicas { get; init; }

    /// <summary>
    /// The running containers by their <c>hostname</c>, which stands in place of the slot; ready or not, and IPv4
    /// alone. Null: they have none.
    /// </summary>
    [JsonConverter(typeof(ReplicaAddressesConverter))]
    public IReadOnlyList<ReplicaAddress>? Hostnames { get; init; }

    /// <inheritdoc cref="AssignedPortRoute.Fallbacks"/>
    [JsonConverter(typeof(ReplicaAddressesConverter))]
    public IReadOnlyList<ReplicaAddress>? Fallbacks { get; init; }

    /// <summary>No replica is ready. The listed ones are members of a store that must reach each other first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsForming { get; init; }

    /// <summary>The ports on which the containers are known to listen.</summary>
    public IReadOnlyList<ContainerPort> Ports
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Unique on the network.</summary>
    public string FullName => $"{Stack}_{Service}";
}

/// <summary>The address of one replica of a service.</summary>
/// <param name="Slot">The slot's number, or the node's name for a global service.</param>
public sealed record ReplicaAddress(string Slot, string Address);
