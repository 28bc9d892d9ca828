using System.Net;

namespace Gantry.Worker.Networking;

/// <summary>
/// Builds nftables matches for lists of subnets. Pure; the order of the subnets does not matter.
/// <para>
/// A set of subnets, named or anonymous, is an interval set. Some kernels activate the elements of such a set a moment
/// after the rules of the same transaction. So these matches mask the address and look it up in a plain set, once for
/// each prefix length.
/// </para>
/// </summary>
internal static class SubnetMatchBuilder
{
    /// <summary>Matches an address in one of the subnets.</summary>
    /// <param name="field">For example <c>ip daddr</c>.</param>
    /// <returns>Alternatives, each of which needs its own rule.</returns>
    public static IEnumerable<string> MatchAny(string field, IEnumerable<IPNetwork> subnets) =>
        BuildComparisons(field, "==", subnets);

    /// <summary>Matches an address in none of the subnets.</summary>
    public static string MatchNone(string field, IEnumerable<IPNetwork> subnets) =>
        string.Join(' ', BuildComparisons(field, "!=", subnets));

    /// <summary>Matches an IPv4 packet whose source and destination are in one of the pairs.</summary>
    /// <returns>Alternatives, each of which needs its own rule. Sources with the same destinations share them.</returns>
    public static IEnumerable<string> MatchAnyPair(IEnumerable<(IPNetwork From, IPNetwork To)> pairs)
    {
        var matches =
            from destinations in pairs.GroupBy(pair => pair.From, pair => pair.To)
            from destinationMatch in MatchAny("ip daddr", destinations)
            group destinations.Key by destinationMatch into sources
            from sourceMatch in MatchAny("ip saddr", sources)
            select $"{sourceMatch} {sources.Key}";
        return matches.Order(StringComparer.Ordinal);
    }

    private static IEnumerable<string> BuildComparisons(
        string field,
        string comparison,
        IEnumerable<IPNetwork> subnets
    ) =>
        subnets
            .Distinct()
            .GroupBy(subnet => subnet.PrefixLength)
            .OrderBy(group => group.Key)
            .Select(group => FormatComparison(field, comparison, [.. group]));

    private static string FormatComparison(string field, string comparison, List<IPNetwork> subnets)
    {
        if (subnets is [var only])
            return $"{field} {comparison} {only}";
        var addresses = subnets.Select(subnet => $"{subnet.BaseAddress}").Order(StringComparer.Ordinal);
        return $"{field} & {GetMask(subnets[0])} {comparison} {{ {string.Join(", ", addresses)} }}";
    }

    private static IPAddress GetMask(IPNetwork subnet)
    {
        var mask = new byte[subnet.BaseAddress.GetAddressBytes().Length];
        for (var bit = 0; bit < subnet.PrefixLength; bit++)
            mask[bit / 8] |= (byte)(0x80 >> (bit % 8));
        return new IPAddress(mask);
    }
}
