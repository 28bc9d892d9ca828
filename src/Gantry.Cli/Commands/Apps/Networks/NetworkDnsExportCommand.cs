using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Model.Networks;

namespace Gantry.Cli.Commands.Apps.Networks;

/// <summary><c>gantry network export</c>: the names of all services, in files that other DNS servers read.</summary>
internal static class NetworkDnsExportCommand
{
    private const string Corefile = """
        gantry.internal {
            file /etc/gantry/zone {
                reload 2s
            }
        }
        """;

    public static Command Create(SharedArguments shared)
    {
        var command = new Command("export", "Print the DNS records of all services, for use in another DNS server");
        var form = command.AddArgument(
            "hosts|zone|corefile",
            "hosts: lines for /etc/hosts or dnsmasq; zone: a zone file with SRV records, for BIND, Knot or CoreDNS; corefile: CoreDNS configuration that reads the zone from /etc/gantry/zone"
        );
        form.AcceptOnlyFromAmong("hosts", "zone", "corefile");
        return command.WithAction(shared, async (context, ct) =>
        {
            var chosen = context.Get(form);
            if (chosen == "corefile")
            {
                context.Printer.WriteLine(Corefile);
                return ExitCode.Ok;
            }

            // A service on several networks is known by its address on the first of them, as for processes of a
            // node.
            var status = await NetworkStatusCommands.FetchStatusAsync(context, service: null, ct);
            var services = status
                .Nodes.SelectMany(n => n.Services)
                .OrderBy(s => s.DnsName, StringComparer.Ordinal)
                .ThenBy(s => s.Network, StringComparer.Ordinal)
                .DistinctBy(s => s.DnsName);
            foreach (
                var line in chosen == "zone"
                    ? FormatZone(services, context.Time.GetUtcNow())
                    : services.SelectMany(FormatHosts)
            )
                context.Printer.WriteLine(line);
            return ExitCode.Ok;
        });
    }

    private static IEnumerable<string> FormatHosts(ServiceEndpointStatus service)
    {
        if (GetVirtualAddress(service) is { } address)
            yield return $"{address} {service.DnsName}";

        // Reverse lookups return the first name listed for an address.
        foreach (var replica in service.Replicas)
            yield return $"{replica.Address} {replica.Name} tasks.{service.DnsName}{(service.VirtualAddress is null ? $" {service.DnsName}" : "")}";
    }

    // Servers load a zone again when its serial number has grown.
    private static IEnumerable<string> FormatZone(IEnumerable<ServiceEndpointStatus> services, DateTimeOffset now) =>
        [
            "$TTL 5",
            string.Create(
                CultureInfo.InvariantCulture,
                $"gantry.internal. SOA ns.gantry.internal. hostmaster.gantry.internal. {now.ToUnixTimeSeconds()} 60 60 604800 5"
            ),
            "gantry.internal. NS ns.gantry.internal.",
            "ns.gantry.internal. A 127.0.0.1",
            .. services.SelectMany(FormatRecords),
        ];

    private static IEnumerable<string> FormatRecords(ServiceEndpointStatus service)
    {
        var replicas = service.Replicas.Select(r => (r.Name, r.Address)).ToList();
        var targets = GetVirtualAddress(service) is { } address ? [(service.DnsName, address)] : replicas;
        return
        [
            .. targets.Select(t => $"{service.DnsName}. A {t.Item2}"),
            .. replicas.Select(r => $"tasks.{service.DnsName}. A {r.Address}"),
            .. replicas.Select(r => $"{r.Name}. A {r.Address}"),
            .. from port in service.Ports
            from name in (string?[])[port.Name, $"{port.Port}"]
            where IsLabel(name)
            from target in targets
            select $"_{name}._{port.Protocol}.{service.DnsName}. SRV 0 1 {port.Port} {target.Item1}.",
        ];
    }

    // A port name can be any text, including text that a zone file would parse as a record.
    private static bool IsLabel(string? name) =>
        name is { Length: > 0 and < 63 } && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    private static string? GetVirtualAddress(ServiceEndpointStatus service) =>
        service.Replicas.Count > 0 ? service.VirtualAddress : null;
}
