using System.Collections.ObjectModel;

namespace Gantry.Model.Networks;

/// <summary>
/// What a file specifies about the addresses in a network's subnet. Null and empty members: Gantry or the engine
/// chooses.
/// </summary>
public sealed record IpamSpec
{
    /// <summary>The node's own address.</summary>
    public string? Gateway { get; init; }

    /// <summary>The part of the subnet from which containers get their addresses. CIDR.</summary>
    public string? IpRange { get; init; }

    /// <summary>Addresses that are never given to containers, by the names of the hosts that use them.</summary>
    public IReadOnlyDictionary<string, string> Reserved
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Compares by content, unlike the dictionary's own comparison.</summary>
    public static bool AreSame(IpamSpec? one, IpamSpec? other) =>
        one is null || other is null
            ? one is null && other is null
            : one with { Reserved = other.Reserved } == other
                && one.Reserved.Count == other.Reserved.Count
                && !one.Reserved.Except(other.Reserved).Any();
}
