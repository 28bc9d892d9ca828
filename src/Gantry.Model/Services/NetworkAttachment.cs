using System.Collections.ObjectModel;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>A network that the container is connected to.</summary>
/// <param name="Network">The network's full name, for example <c>shop_default</c>.</param>
/// <param name="Aliases">Further DNS names of the service on this network.</param>
public sealed record NetworkAttachment(string Network, IReadOnlyList<string> Aliases)
{
    /// <summary>Fixed IPv4 address; only one task can have it.</summary>
    public string? Ipv4Address { get; init; }

    /// <summary>Fixed IPv6 address, on a network that has an IPv6 subnet.</summary>
    public string? Ipv6Address { get; init; }

    public IReadOnlyList<string> LinkLocalIps
    {
        get;
        init => field = value ?? [];
    } = [];

    public string? MacAddress { get; init; }

    /// <summary>The name of the network interface in the container; null leaves the choice to the engine.</summary>
    public string? InterfaceName { get; init; }

    /// <summary>Options of the network's driver for this attachment.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> DriverOptions
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// The network with the highest priority is the container's first; among equal ones, the first in the file.
    /// </summary>
    public int Priority { get; init; }

    /// <summary>
    /// The network with the highest value provides the default route; null leaves the choice to the engine.
    /// </summary>
    public int? GatewayPriority { get; init; }
}
