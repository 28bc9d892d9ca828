using Gantry.Model.Services;

namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>
/// Checks ports published in host mode: each can be bound once per address and protocol, and "every address" conflicts
/// with any address.
/// </summary>
internal static class HostPortFilter
{
    public static bool Accepts(in CandidateNode candidate)
    {
        var ports = candidate.Query.HostPorts;
        for (var i = 0; i < ports.Count; i++)
        {
            if (candidate.Load.FindPortHolder(ports[i], candidate.Slot) is not null)
                return false;
        }

        return true;
    }

    /// <summary>One entry per port that is in use.</summary>
    public static IEnumerable<(string Reason, string Change)> GetRejections(CandidateNode candidate)
    {
        foreach (var port in candidate.Query.HostPorts)
        {
            if (candidate.Load.FindPortHolder(port, candidate.Slot) is not { } holder)
                continue;

            var requested = $"{port.Published}/{port.Protocol} on {FormatAddress(port)}";
            var location = FormatAddress(holder) == FormatAddress(port) ? "" : $" on {FormatAddress(holder)}";
            yield return (
                $"port {requested} is in use by {holder.Holder}{location}",
                $"free port {port.Published}/{port.Protocol}, in use by {holder.Holder}"
            );
        }
    }

    private static string FormatAddress(PublishedPort port) => port.HostIp is null or "" ? "0.0.0.0" : port.HostIp;

    private static string FormatAddress(PortInUse port) => port.HostIp is null or "" ? "0.0.0.0" : port.HostIp;
}
