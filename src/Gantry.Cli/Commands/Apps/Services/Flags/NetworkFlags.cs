using System.Text.Json.Nodes;
using Gantry.Compose;

namespace Gantry.Cli.Commands.Apps.Services.Flags;

/// <summary>Applies the values of <c>--network</c> and <c>--publish</c>.</summary>
internal static class NetworkFlags
{
    public static void AddNetwork(SingleServiceFile file, string text)
    {
        var fields = FieldList.Parse(text, "name");
        var name = fields.TakeRequired("name");
        if (IsMode(name))
        {
            fields.RejectRest();
            file.Set("network_mode", name);
            return;
        }

        var key = file.Declare("networks", name, new JsonObject { ["external"] = true });
        var attachment = new JsonObject
        {
            ["aliases"] = new JsonArray([.. fields.TakeAll("alias").Select(SingleServiceFile.Quote)]),
            ["driver_opts"] = fields.TakeMap("driver-opt"),
        };
        fields.RejectRest();
        file.GetMap("networks")[key] = text.Contains(',') ? attachment : null;
    }

    /// <returns>Whether the service was on the network.</returns>
    public static bool RemoveNetwork(SingleServiceFile file, string text)
    {
        var name = FieldList.Parse(text, "name").TakeRequired("name");
        if (IsMode(name))
            file.Set("network_mode", null);
        return IsMode(name) || (file.FindKey("networks", name) is { } key && file.GetMap("networks").Remove(key));
    }

    /// <summary>Replaces the entry that publishes the same port.</summary>
    public static void AddPort(SingleServiceFile file, string text)
    {
        var ports = file.GetList("ports");

        // The compose reader expands ranges.
        if (!text.Contains('=') && text.Contains('-'))
        {
            ports.Add(SingleServiceFile.Quote(text));
            return;
        }

        var port = ParsePort(text);
        string[] identity = ["protocol", "published", port.ContainsKey("published") ? "published" : "target"];
        ports.RemoveAll(other => HasSame(other, port, identity));
        ports.Add((JsonNode)port);
    }

    /// <summary>A single number is the port of the container.</summary>
    /// <returns>Whether the service published it.</returns>
    public static bool RemovePort(SingleServiceFile file, string text)
    {
        var ports = ExpandRange(ParsePort(text)).ToList();
        return file.GetList("ports")
                .RemoveAll(other => ports.Exists(port => HasSame(other, port, port.Select(field => field.Key)))) > 0;
    }

    // The file has a range of targets as single ports.
    private static IEnumerable<JsonObject> ExpandRange(JsonObject port)
    {
        if (ParseRange(port["target"]) is not var (first, last))
            return [port];
        return Enumerable
            .Range(0, last - first + 1)
            .Select(offset =>
            {
                var single = port.DeepClone().AsObject();
                single["target"] = $"{first + offset}";
                if (ParseRange(port["published"]) is var (published, _))
                    single["published"] = $"{published + offset}";
                return single;
            });
    }

    private static (int First, int Last)? ParseRange(JsonNode? range) =>
        $"{range}".Split('-') is [var from, var to]
        && ushort.TryParse(from, out var first)
        && ushort.TryParse(to, out var last)
        && first <= last
            ? (first, last)
            : null;

    private static bool IsMode(string network) => network is "host" or "none" or "bridge";

    private static bool HasSame(JsonNode? other, JsonObject port, IEnumerable<string> keys) =>
        other is JsonObject && keys.All(key => $"{other[key]}" == $"{port[key]}");

    private static JsonObject ParsePort(string text)
    {
        var fields = new FieldList(text.Contains('=') ? text : ToLongSyntax(text));
        var port = new JsonObject
        {
            ["target"] = SingleServiceFile.Quote(fields.TakeRequired("target")),
            ["protocol"] = SingleServiceFile.Quote(fields.Take("protocol")?.ToLowerInvariant() ?? "tcp"),
        };
        fields.MoveTo(port, "published");
        fields.MoveTo(port, "mode");
        fields.MoveTo(port, "host_ip");
        fields.RejectRest();
        return port;
    }

    private static string ToLongSyntax(string text)
    {
        var parts = text.Split('/', 2);
        var protocol = $"protocol={parts.ElementAtOrDefault(1) ?? "tcp"}";
        return parts[0].Split(':') switch
        {
            [var target] => $"target={target},{protocol}",
            [var published, var target] => $"published={published},target={target},{protocol}",
            [var address, var published, var target] =>
                $"host_ip={address},published={published},target={target},{protocol}",
            _ => throw new FormatException("expected [PUBLISHED:]TARGET[/PROTOCOL]."),
        };
    }
}
