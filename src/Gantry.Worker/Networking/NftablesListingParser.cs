using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Gantry.Worker.Networking;

/// <summary>Parses the ports that the kernel's table routes, from its listing (<c>nft -j</c>). Pure.</summary>
internal static partial class NftablesListingParser
{
    public static IReadOnlySet<PublishedPortKey> ParsePublishedPorts(string listing)
    {
        using var document = JsonDocument.Parse(listing);
        var routed = new HashSet<PublishedPortKey>();
        foreach (var item in document.RootElement.GetProperty("nftables").EnumerateArray())
        {
            if (item.TryGetProperty("rule", out var rule) && rule.GetProperty("chain").ValueEquals("ports"))
                routed.UnionWith(ParseRule(rule));
        }

        return routed;
    }

    // The rule that accepts DNS queries matches any protocol ("th") and is not a route.
    private static IEnumerable<PublishedPortKey> ParseRule(JsonElement rule)
    {
        IPAddress? hostIp = null;
        IEnumerable<PublishedPortKey> ports = [];
        foreach (var part in rule.GetProperty("expr").EnumerateArray())
        {
            if (
                !part.TryGetProperty("match", out var match)
                || !match.GetProperty("left").TryGetProperty("payload", out var field)
            )
                continue;
            var value = match.GetProperty("right");
            if (field.GetProperty("field").ValueEquals("daddr") && IPAddress.TryParse($"{value}", out var address))
                hostIp = address;
            else if (
                field.GetProperty("field").ValueEquals("dport")
                && ParseProtocol(field.GetProperty("protocol").GetString()) is { } protocol
            )
                ports = ParsePorts(value).Select(port => new PublishedPortKey(null, port, protocol));
        }

        return ports.Select(port => port with { HostIp = hostIp });
    }

    private static IEnumerable<int> ParsePorts(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Number)
            return [value.GetInt32()];
        var ends = value.GetProperty("range");
        return Enumerable.Range(ends[0].GetInt32(), ends[1].GetInt32() - ends[0].GetInt32() + 1);
    }

    private static PortProtocol? ParseProtocol(string? name) =>
        name switch
        {
            "tcp" => PortProtocol.Tcp,
            "udp" => PortProtocol.Udp,
            "sctp" => PortProtocol.Sctp,
            _ => null,
        };

    /// <summary>The addresses to which the kernel's table translates each virtual address. Pure.</summary>
    /// <param name="listing">As printed by <c>nft -j</c>; null if there is no table.</param>
    public static IReadOnlyDictionary<string, IReadOnlyList<string>> ParseVirtualTargets(string? listing)
    {
        var targets = new Dictionary<string, IReadOnlyList<string>>();
        if (listing is null)
            return targets;
        using var document = JsonDocument.Parse(listing);
        foreach (var item in document.RootElement.GetProperty("nftables").EnumerateArray())
        {
            // Releases of nft nest the map differently; the addresses in the first rule are all that it has.
            if (
                item.TryGetProperty("rule", out var rule)
                && ServiceVirtualAddresses.ParseChainAddress(rule.GetProperty("chain").GetString() ?? "") is { } address
                && !targets.ContainsKey(address)
            )
                targets[address] =
                [
                    .. AddressRegex()
                        .Matches(rule.GetProperty("expr").GetRawText())
                        .Select(m => m.Value)
                        .Order(StringComparer.Ordinal),
                ];
        }

        return targets;
    }

    /// <summary>Whether two listings have the same sets and chains, with the same rules. When each was created does not matter.</summary>
    public static bool AreEquivalent(string? one, string? other) =>
        one is not null && other is not null && ListItems(one).SequenceEqual(ListItems(other));

    // The sort is stable, so the rules of a chain keep their order.
    private static List<string> ListItems(string listing)
    {
        using var document = JsonDocument.Parse(listing);
        var items = document
            .RootElement.GetProperty("nftables")
            .EnumerateArray()
            .Select(item => item.EnumerateObject().First());
        return
        [
            .. items
                .OrderBy(item => $"{item.Name} {GetOwnerName(item.Value)}", StringComparer.Ordinal)
                .Select(item => HandleRegex().Replace(item.Value.GetRawText(), "")),
        ];
    }

    private static string? GetOwnerName(JsonElement item) =>
        item.TryGetProperty("chain", out var name) || item.TryGetProperty("name", out name) ? name.GetString() : null;

    [GeneratedRegex("\"handle\": ?\\d+")]
    private static partial Regex HandleRegex();

    [GeneratedRegex(@"\b\d{1,3}(\.\d{1,3}){3}\b")]
    private static partial Regex AddressRegex();
}
