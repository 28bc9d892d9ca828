using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Ingress;

/// <summary>Which ready task gets the next request.</summary>
[JsonConverter(typeof(TolerantEnumConverter<LoadBalancingPolicy>))]
public enum LoadBalancingPolicy
{
    Unrecognized = -1,

    /// <summary>One after the other.</summary>
    RoundRobin,

    /// <summary>The one with the fewest open requests.</summary>
    LeastRequests,

    Random,

    /// <summary>Picks two tasks at random and uses the one with fewer open requests.</summary>
    PowerOfTwo,

    /// <summary>Always the same one for a client address, as long as the tasks stay the same.</summary>
    Hash,
}
