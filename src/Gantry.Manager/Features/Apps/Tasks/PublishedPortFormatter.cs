using Gantry.Model.Services;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>Formats the published ports of a service as docker does. Pure.</summary>
internal static class PublishedPortFormatter
{
    public static IReadOnlyList<string> Format(Service service, ServiceSpec spec)
    {
        if (spec.Ports.Count == 0 && spec.Container.HostPorts.Count == 0)
            return [];

        // Collapse consecutive ports into ranges, as Docker does. A file may publish thousands of ports.
        List<(PublishedPort First, PublishedPort Last)> ranges = [];
        foreach (var port in spec.Ports.Select(service.WithAllocatedPort).Concat(spec.Container.HostPorts))
        {
            if (
                ranges is [.., var (first, last)]
                && last.Published > 0
                && port == last with { Published = last.Published + 1, Target = last.Target + 1 }
            )
                ranges[^1] = (first, port);
            else
                ranges.Add((port, port));
        }

        return [.. ranges.Select(r => r.First == r.Last ? r.First.ToString() : FormatRange(r.First, r.Last))];
    }

    private static string FormatRange(PublishedPort first, PublishedPort last) =>
        $"{(first.HostIp is null ? "" : first.HostIp + ":")}{first.Published}-{last.Published}->{first.Target}-{last.Target}/{first.Protocol}";
}
