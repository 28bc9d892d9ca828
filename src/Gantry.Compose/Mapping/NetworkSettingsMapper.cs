using Gantry.Compose.LongForms;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Keys for a service's identity on the network (<c>expose</c>, <c>container_name</c>, <c>mac_address</c>) and its DNS
/// settings.
/// </summary>
internal static class NetworkSettingsMapper
{
    private static readonly string[] Protocols = ["tcp", "udp", "sctp"];

    public static List<string> Expose(YamlValue value)
    {
        var ports = new List<string>();
        foreach (var item in value.ReadItems())
        {
            if (item.ReadScalar() is not { Length: > 0 } text)
                continue;
            var slash = text.IndexOf('/');
            var isProtocol = slash < 0 || Protocols.Contains(text[(slash + 1)..]);
            if (isProtocol && PortRange.Parse(slash < 0 ? text : text[..slash]) is { First: > 0 })
                ports.Add(text);
            else
                item.ReportError(
                    "bad_port",
                    $"{item.Path} {item.Shown} is not a valid container port.",
                    "Use PORT, FROM-TO or PORT/udp."
                );
        }

        return ports;
    }

    public static string? ReadContainerName(YamlValue value)
    {
        if (value.ReadOptionalString() is not { } name)
            return null;
        if (!ResourceNameValidator.IsEngineName(name) || name.Length < 2)
        {
            value.Log.Warn(
                value.Position,
                "bad_name",
                $"{value.Path} {value.Shown} is not a valid container name and has no effect.",
                "Use at least 2 characters: letters, digits, '_', '.' and '-'. Start with a letter or digit."
            );
            return null;
        }

        value.Log.AddNotice(
            value.Position,
            "container_name",
            $"{value.Path}: other services can reach this service as {ComposeProblemCollector.Quote(name)}, but its container gets a generated name, so that it can be replaced without downtime.",
            "In 'gantry logs' and 'gantry exec', use the name of the service."
        );
        return name;
    }

    public static string? ReadMacAddress(YamlValue value)
    {
        if (value.ReadOptionalString() is not { } text)
            return null;
        var octets = text.Split(':', '-');
        if (octets.Length == 6 && octets.All(o => o.Length == 2 && o.All(char.IsAsciiHexDigit)))
            return text;
        value.ReportError(
            "bad_address",
            $"{value.Path} {value.Shown} is not a valid MAC address.",
            "For example 02:42:ac:11:65:43, in quotes."
        );
        return null;
    }

    public static void Change(ServiceDeclaration service, Func<ContainerDnsSettings, ContainerDnsSettings> change)
    {
        var changed = change(service.Container.Dns ?? new ContainerDnsSettings());
        var saysNothing = changed is { Servers.Count: 0, Search.Count: 0, Options.Count: 0 };
        service.Container = service.Container with { Dns = saysNothing ? null : changed };
    }

    /// <summary>Skips empty texts, which come from unset variables.</summary>
    public static List<string> ReadNonEmptyStrings(YamlValue value) =>
        [.. value.ReadItems().Select(i => i.ReadOptionalString()).OfType<string>()];

    public static List<string> ReadServers(YamlValue value) =>
        ReadAddresses(value, "Use the IP address of a DNS server, for example 9.9.9.9.");

    public static List<string> ReadAddresses(YamlValue value, string hint)
    {
        var addresses = new List<string>();
        foreach (var item in value.ReadItems())
        {
            if (item.ReadOptionalString() is not { } text)
                continue;
            if (IpAddressParser.Parse(text) is { } address)
                addresses.Add(address);
            else
                item.ReportError("bad_address", $"{item.Path} {item.Shown} is not a valid IP address.", hint);
        }

        return addresses;
    }
}
