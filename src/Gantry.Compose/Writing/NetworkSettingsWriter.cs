using System.Globalization;
using System.Text.Json.Nodes;
using Gantry.Model.Services;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes a service's network settings, except for the networks themselves.</summary>
internal static class NetworkSettingsWriter
{
    public static void Add(JsonObject tree, ServiceSpec service)
    {
        var container = service.Container;
        var dns = container.Dns ?? new ContainerDnsSettings();
        tree.Add("container_name", service.ContainerName is not null, () => WriteText(service.ContainerName!))
            .Add("dns", dns.Servers.Count > 0, () => WriteTexts(dns.Servers))
            .Add("dns_opt", dns.Options.Count > 0, () => WriteTexts(dns.Options))
            .Add("dns_search", dns.Search.Count > 0, () => WriteTexts(dns.Search))
            .Add("domainname", container.Domainname is not null, () => WriteText(container.Domainname!))
            .Add("expose", container.Expose.Count > 0, () => WriteTexts(container.Expose))
            .Add("links", service.Links.Count > 0, () =>
                WriteTexts(service.Links.Select(l => l.Alias == l.Service ? l.Service : $"{l.Service}:{l.Alias}"))
            )
            .Add("mac_address", container.MacAddress is not null, () => container.MacAddress);
    }

    public static JsonObject? ToJson(NetworkAttachment network)
    {
        var tree = new JsonObject()
            .Add("aliases", network.Aliases.Count > 0, () => WriteTexts(network.Aliases))
            .Add("driver_opts", network.DriverOptions.Count > 0, () => WriteTexts(network.DriverOptions))
            .Add("gw_priority", network.GatewayPriority is not null, () => network.GatewayPriority)
            .Add("interface_name", network.InterfaceName is not null, () => WriteText(network.InterfaceName!))
            .Add("ipv4_address", network.Ipv4Address is not null, () => network.Ipv4Address)
            .Add("ipv6_address", network.Ipv6Address is not null, () => network.Ipv6Address)
            .Add("link_local_ips", network.LinkLocalIps.Count > 0, () => WriteTexts(network.LinkLocalIps))
            .Add("mac_address", network.MacAddress is not null, () => network.MacAddress)
            .Add("priority", network.Priority != 0, () => network.Priority);
        return tree.Count == 0 ? null : tree;
    }

    public static JsonObject ToJson(PublishedPort port) =>
        new JsonObject
        {
            ["mode"] = port.Mode is PublishMode.Host ? "host" : "ingress",
            ["protocol"] = port.Protocol,
            ["target"] = port.Target,
        }
            .Add("app_protocol", port.AppProtocol is not null, () => WriteText(port.AppProtocol!))
            .Add("host_ip", port.HostIp is not null, () => port.HostIp)
            .Add("name", port.Name is not null, () => WriteText(port.Name!))
            .Add("published", port.Published > 0, () => port.Published.ToString(CultureInfo.InvariantCulture))
            .Add("published", port.ChosenFrom is not null, () => $"{port.ChosenFrom}");
}
