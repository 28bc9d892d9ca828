using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gantry.Model.Networks;

namespace Gantry.Model.Wire;

/// <summary>A network that must exist on the node, and the DNS names on it.</summary>
/// <param name="Services">Null: unchanged since the last update.</param>
/// <param name="Subnet">This node's subnet, CIDR. Null for an external network: the worker asks its engine.</param>
public sealed record AssignedNetwork(
    NetworkSpec Spec,
    string? Stack,
    string? Subnet,
    [property: JsonConverter(typeof(CachedServiceListConverter))] IReadOnlyList<ServiceNetworkEndpoints>? Services)
{
    /// <summary>
    /// This node's address on the network: for an external network as found by its worker, otherwise as set in the
    /// file. Null: the first address of the subnet.
    /// </summary>
    public string? Gateway { get; init; }

    /// <summary>
    /// Null: <see cref="Services"/> is the complete list. Otherwise it contains only services that changed since the
    /// last update, and these, given by full name, were removed.
    /// </summary>
    public IReadOnlyList<string>? GoneServices { get; init; }

    /// <summary>The network's subnets on all nodes, CIDR. Empty when it does not span nodes.</summary>
    public IReadOnlyList<string> Parts { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Null: <see cref="Parts"/> is the complete list. Otherwise it contains only those added since the last update, and these
    /// were removed.
    /// </summary>
    public IReadOnlyList<string>? GoneParts { get; init; }

    /// <summary>Where the file's subnet is the same on all nodes: the blocks of it from which this node gives addresses, CIDR.</summary>
    public IReadOnlyList<string> Blocks { get; init => field = value ?? []; } = [];

    /// <summary>The IPv6 subnet, the same on all nodes, CIDR. Null: it has none that spans nodes.</summary>
    public string? Ipv6Subnet { get; init; }

    /// <summary>The blocks of <see cref="Ipv6Subnet"/> from which this node gives addresses, CIDR.</summary>
    public IReadOnlyList<string> Ipv6Blocks { get; init => field = value ?? []; } = [];

    /// <summary>Addresses that files fix for certain tasks: no other task gets them.</summary>
    public IReadOnlyList<string> FixedAddresses { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Why there is no subnet, or no replacement for one that this node rejected, for people. Null when there is no
    /// problem.
    /// </summary>
    public string? Problem { get; init; }

    /// <summary>
    /// Returns the network with its complete lists of services and parts, by applying this update to what the worker had
    /// before.
    /// </summary>
    public AssignedNetwork After(AssignedNetwork? before)
    {
        var whole = GoneParts is { } goneParts ? this with { Parts = [.. (before?.Parts ?? []).Except(goneParts).Union(Parts)], GoneParts = null } : this;
        if (Services is not { } told)
            return whole with { Services = before?.Services };
        if (GoneServices is not { } gone)
            return whole;
        var others = (before?.Services ?? []).ExceptBy(gone.Concat(told.Select(s => s.FullName)), s => s.FullName);
        return whole with { Services = [.. others.Concat(told).OrderBy(s => s.FullName, StringComparer.Ordinal)], GoneServices = null };
    }

    /// <summary>Returns the update for a worker that knows the network as it was before.</summary>
    public AssignedNetwork Since(AssignedNetwork before)
    {
        var next = ReferenceEquals(Parts, before.Parts) ? this with { Parts = [], GoneParts = [] }
            : this with { Parts = [.. Parts.Except(before.Parts)], GoneParts = [.. before.Parts.Except(Parts)] };
        if (before.Services is not { } known || Services is not { } services)
            return next;
        return ReferenceEquals(services, known) ? next with { Services = null }
            : next with
            {
                Services = [.. services.Except(known)],
                GoneServices = [.. known.ExceptBy(services.Select(s => s.FullName), s => s.FullName).Select(s => s.FullName)],
            };
    }
}

/// <summary>
/// Serializes each list of services once and reuses the bytes whenever the same object is written again, because a
/// thousand nodes are sent the same names. Objects written this way must never change.
/// </summary>
public sealed class CachedServiceListConverter : JsonConverter<IReadOnlyList<ServiceNetworkEndpoints>>
{
    private static readonly ConditionalWeakTable<ServiceNetworkEndpoints, byte[]> Written = [];

    public override IReadOnlyList<ServiceNetworkEndpoints>? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonSerializer.Deserialize(ref reader, JsonWithoutDefaults.Of<IReadOnlyList<ServiceNetworkEndpoints>>());

    public override void Write(Utf8JsonWriter writer, IReadOnlyList<ServiceNetworkEndpoints> value, JsonSerializerOptions options)
    {
        writer.WriteStartArray();
        foreach (var service in value)
            writer.WriteRawValue(Written.GetValue(service, JsonWithoutDefaults.WriteBytes), skipInputValidation: true);
        writer.WriteEndArray();
    }
}

/// <summary>A service as seen on one network. Without replicas, the name exists but has no addresses.</summary>
/// <param name="Aliases">Further names of the service on this network.</param>
public sealed record ServiceNetworkEndpoints(
    string Stack,
    string Service,
    IReadOnlyList<string> Aliases,
    [property: JsonConverter(typeof(ReplicaAddressesConverter))] IReadOnlyList<ReplicaAddress> Replicas)
{
    /// <summary>The address that stands for all replicas. Null: the name resolves to theirs.</summary>
    public string? VirtualAddress { get; init; }

    /// <summary>The same replicas by their IPv6 addresses. Null: they have none.</summary>
    [JsonConverter(typeof(ReplicaAddressesConverter))]
    public IReadOnlyList<ReplicaAddress>? Ipv6Replicas { get; init; }

    /// <summary>The running containers by their <c>hostname</c>, which stands in place of the slot; ready or not, and IPv4 alone. Null: they have none.</summary>
    [JsonConverter(typeof(ReplicaAddressesConverter))]
    public IReadOnlyList<ReplicaAddress>? Hostnames { get; init; }

    /// <summary>The ports on which the containers are known to listen.</summary>
    public IReadOnlyList<ContainerPort> Ports { get; init => field = value ?? []; } = [];

    /// <summary>Unique on the network.</summary>
    public string FullName => $"{Stack}_{Service}";
}

/// <param name="Slot">The slot's number, or the node's name for a global service.</param>
public sealed record ReplicaAddress(string Slot, string Address);

/// <summary>
/// Serializes replicas as one string, <c>1=10.128.0.2 2=10.128.1.2</c>: there may be thousands, and every node of a
/// network is sent all of them.
/// </summary>
public sealed class ReplicaAddressesConverter : JsonConverter<IReadOnlyList<ReplicaAddress>>
{
    private const char Next = ' ';
    private const char Is = '=';

    /// <exception cref="JsonException">The text is not a valid list of replicas.</exception>
    public override IReadOnlyList<ReplicaAddress> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var text = reader.GetString() ?? "";
        if (text.Length == 0)
            return [];
        var replicas = new List<ReplicaAddress>();
        foreach (var part in text.AsSpan().Split(Next))
        {
            var replica = text.AsSpan(part);
            var middle = replica.LastIndexOf(Is);
            if (middle <= 0)
                throw new JsonException($"'{replica}' is not a valid replica: expected SLOT=ADDRESS.");
            replicas.Add(new ReplicaAddress(replica[..middle].ToString(), replica[(middle + 1)..].ToString()));
        }

        return replicas;
    }

    public override void Write(Utf8JsonWriter writer, IReadOnlyList<ReplicaAddress> value, JsonSerializerOptions options)
    {
        var text = new StringBuilder();
        foreach (var replica in value)
            text.Append(text.Length > 0 ? $"{Next}" : "").Append(replica.Slot).Append(Is).Append(replica.Address);
        writer.WriteStringValue(text.ToString());
    }
}
