using System.Collections.ObjectModel;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Json;

namespace Gantry.Model.Networks;

/// <summary>A network declared by a stack, or created on its own.</summary>
/// <param name="Name">Full name on the engine, for example <c>shop_default</c>.</param>
/// <param name="External">Must exist already; Gantry never creates or removes it.</param>
public sealed record NetworkSpec(string Name, bool External = false)
{
    public string Driver
    {
        get;
        init => field = value ?? "bridge";
    } = "bridge";

    /// <summary>
    /// Whether each node has a bridge for it. The engine's overlay driver works only in a swarm; Gantry connects
    /// bridges instead.
    /// </summary>
    public bool IsBridge => Driver is "bridge" or "overlay";

    public bool Internal { get; init; }

    public bool Attachable { get; init; }

    /// <summary>Whether containers on different nodes reach each other on it.</summary>
    public bool SpansNodes => !External && IsBridge;

    /// <summary>
    /// Whether all nodes have the same subnet, the one from the file, and each gives addresses from its own blocks of
    /// it.
    /// </summary>
    public bool HasOneSubnet => SpansNodes && Subnet is not null;

    /// <summary>Set by the file, and used instead of an allocated subnet. CIDR.</summary>
    public string? Subnet { get; init; }

    /// <summary>Within <see cref="Subnet"/>.</summary>
    public IpamSpec? Addresses { get; init; }

    /// <summary>Containers also get an IPv6 address, and names have AAAA records.</summary>
    public bool EnableIpv6 { get; init; }

    /// <summary>Set by the file. CIDR; null: see <see cref="GetIpv6Subnet"/>.</summary>
    public string? Ipv6Subnet { get; init; }

    /// <summary>Within <see cref="Ipv6Subnet"/>.</summary>
    public IpamSpec? Ipv6Addresses { get; init; }

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Options
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// The IPv6 subnet on all nodes: the file's, or a unique local one (RFC 4193) that follows from the names. CIDR.
    /// </summary>
    /// <returns>Null without <see cref="EnableIpv6"/>.</returns>
    public string? GetIpv6Subnet(string clusterId)
    {
        if (!EnableIpv6 || Ipv6Subnet is not null)
            return EnableIpv6 ? Ipv6Subnet : null;
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{clusterId}/{Name}"));
        return $"{new IPAddress([0xfd, .. hash[..7], .. new byte[8]])}/64";
    }
}
