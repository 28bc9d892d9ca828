using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>What a service's name resolves to in DNS (compose: <c>deploy.endpoint_mode</c>).</summary>
[JsonConverter(typeof(TolerantEnumConverter<EndpointMode>))]
public enum EndpointMode
{
    Unrecognized = -1,

    /// <summary>A single address, which stays the same while replicas come and go.</summary>
    Vip,

    /// <summary>The addresses of the replicas, round robin.</summary>
    Dnsrr,
}
