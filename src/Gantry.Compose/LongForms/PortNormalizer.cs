using System.Globalization;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.LongForms;

/// <summary>Parses <c>[[IP:](PORT|FROM-TO):]TARGET[-TARGET][/PROTOCOL]</c>.</summary>
internal sealed class PortNormalizer
{
    // Twice the usual range of a telephone exchange (16384-32768/udp is the largest range expected).
    private const int MaxPorts = 32_768;

    private int _count;

    public YamlNode ToLong(YamlValue value)
    {
        if (value.Node is not YamlNode.Sequence)
            return value.Node;
        var ports = new List<YamlNode>();
        foreach (var item in value.ReadItems())
        {
            if (item.Node is YamlNode.Scalar { Kind: ScalarKind.Text or ScalarKind.Integer } scalar)
                ports.AddRange(Expand(item, scalar.Text).Take(MaxPorts - _count - ports.Count + 1));
            else
                ports.Add(item.Node);
            if (_count + ports.Count <= MaxPorts)
                continue;
            item.ReportError(
                "bad_port",
                $"The file publishes too many ports: {item.Path} exceeds the limit of {MaxPorts}."
            );
            return new YamlNode.Sequence(value.Position, []);
        }

        _count += ports.Count;
        return new YamlNode.Sequence(value.Position, ports);
    }

    private static IEnumerable<YamlNode> Expand(YamlValue item, string text)
    {
        var slash = text.LastIndexOf('/');
        var protocol = slash < 0 ? "tcp" : text[(slash + 1)..].ToLowerInvariant();
        var parts = (slash < 0 ? text : text[..slash]).Split(':');
        var hostIp = string.Join(':', parts.SkipLast(2));
        var published = parts.Length < 2 ? "" : parts[^2];

        if (parts.Length > 2 && hostIp.Length == 0)
            OpenToAll(item);
        if (PortRange.Parse(parts[^1]) is not { } targets || targets.First == 0)
            return ReportInvalidPort(
                item,
                $"{ComposeProblemCollector.Quote(parts[^1])} is not a port from 1 to 65535."
            );
        if (published.Length == 0)
            return Enumerable
                .Range(targets.First, targets.Count)
                .Select(t => CreatePortMapping(item, hostIp, "", t, protocol));
        if (PortRange.Parse(published) is not { } hosts)
            return ReportInvalidPort(
                item,
                $"{ComposeProblemCollector.Quote(published)} is not a port from 0 to 65535."
            );
        if (hosts.Count == targets.Count)
            return Enumerable
                .Range(0, targets.Count)
                .Select(i => CreatePortMapping(item, hostIp, FormatPort(hosts.First + i), targets.First + i, protocol));
        return targets.Count == 1
            ? [CreatePortMapping(item, hostIp, published, targets.First, protocol)]
            : ReportInvalidPort(
                item,
                "The range of host ports and the range of container ports must have the same length."
            );
    }

    /// <summary>
    /// Warns that a variable left the port's address empty, so that the port is not silently opened on all addresses.
    /// </summary>
    public static void OpenToAll(YamlValue item) =>
        item.Log.Warn(
            item.Position,
            "open_port",
            $"{item.Path} has an empty host IP, so the port is published on all IP addresses of the node.",
            "Set a host IP, for example 127.0.0.1, or leave it out completely."
        );

    private static IEnumerable<YamlNode> ReportInvalidPort(YamlValue item, string reason)
    {
        item.ReportError(
            "bad_port",
            $"{item.Path} {item.Shown} is not a valid port mapping: {reason}",
            "Use HOST:CONTAINER, for example \"8080:80\"."
        );
        return [];
    }

    private static YamlNode.Mapping CreatePortMapping(
        YamlValue item,
        string hostIp,
        string published,
        int target,
        string protocol
    )
    {
        var position = item.Position;
        var members = new List<(string, YamlNode)>
        {
            ("target", YamlNode.CreateText(position, FormatPort(target))),
            ("protocol", YamlNode.CreateText(position, protocol)),
        };
        if (published.Length > 0)
            members.Add(("published", YamlNode.CreateText(position, published)));
        if (hostIp.Length > 0)
            members.Add(("host_ip", YamlNode.CreateText(position, hostIp)));
        return ListNormalizer.CreateMapping(position, members);
    }

    private static string FormatPort(int port) => port.ToString(CultureInfo.InvariantCulture);
}

/// <summary><c>8000</c> or <c>8000-8010</c>.</summary>
internal readonly record struct PortRange(int First, int Last)
{
    public int Count => Last - First + 1;

    /// <returns>Null if the text is not a port from 0 to 65535 or a range of them.</returns>
    public static PortRange? Parse(string text)
    {
        var dash = text.IndexOf('-');
        if (dash < 0)
            return ParsePort(text) is { } port ? new PortRange(port, port) : null;
        return ParsePort(text[..dash]) is { } first && ParsePort(text[(dash + 1)..]) is { } last && first <= last
            ? new PortRange(first, last)
            : null;
    }

    private static int? ParsePort(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port <= ushort.MaxValue
            ? port
            : null;
}
