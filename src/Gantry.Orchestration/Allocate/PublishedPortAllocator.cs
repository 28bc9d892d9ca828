using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Orchestration.Allocate;

/// <summary>
/// Chooses ports for services that publish one without naming it, and finds services that claim the same port. Pure:
/// ports already chosen are stored in <c>Service.ChosenPorts</c> and passed in.
/// </summary>
internal static class PublishedPortAllocator
{
    // Below Linux's own ephemeral range (32768 and up), so that no outgoing connection of a node holds one.
    public const int FirstDynamicPort = 30_000;
    public const int LastDynamicPort = 32_767;

    /// <summary>
    /// Chooses the lowest free port if the file gives a range, as the engine does. Otherwise the search starts at a
    /// hash of the service and its port, so that a service gets the same port in every cluster where it is free.
    /// </summary>
    /// <param name="service">The service's full name.</param>
    /// <param name="port">A port whose published port is 0.</param>
    /// <param name="taken">Every published port in the cluster, including chosen ones and ports of mode host.</param>
    public static PortAllocation Choose(string service, PublishedPort port, IReadOnlyList<PortClaim> taken)
    {
        var (first, last) = port.ChosenFrom is { } range
            ? (range.First, range.Last)
            : (FirstDynamicPort, LastDynamicPort);
        var count = last - first + 1;
        var used = new bool[count];
        foreach (var claim in taken)
        {
            var offset = claim.Port.Published - first;
            if (
                offset >= 0
                && offset < count
                && string.Equals(claim.Port.Protocol, port.Protocol, StringComparison.OrdinalIgnoreCase)
                && PublishedPort.SharesAddress(claim.Port.HostIp, port.HostIp)
            )
            {
                used[offset] = true;
            }
        }

        var start = port.ChosenFrom is null
            ? (int)(StableHash.Compute(service, $"{port.HostIp}:{port.Protocol}", port.Target) % (ulong)count)
            : 0;
        for (var i = 0; i < count; i++)
        {
            var offset = (start + i) % count;
            if (!used[offset])
                return new PortAllocation.AllocatedPort(first + offset);
        }

        return new PortAllocation.Exhausted(
            $"No free port for {port.Target}/{port.Protocol} of service '{service}': all ports of {first}-{last} are in use. "
                + "Set a published port outside this range, or remove a published port."
        );
    }

    /// <returns>
    /// Why <paramref name="claim"/> conflicts with <paramref name="others"/>, naming the owner; null when it does not.
    /// The claim itself may be among the others, once.
    /// </returns>
    public static string? FindConflict(PortClaim claim, IEnumerable<PortClaim> others)
    {
        var isSelfSeen = false;
        foreach (var other in others)
        {
            if (!isSelfSeen && other == claim)
            {
                isSelfSeen = true;
                continue;
            }

            if (claim.ConflictsWith(other))
                return DescribeConflict(claim, other);
        }

        return null;
    }

    private static string DescribeConflict(PortClaim claim, PortClaim other)
    {
        var port = $"{claim.Port.Published}/{claim.Port.Protocol}";
        if (other.Owner == claim.Owner)
            return $"Port {port} is published twice by service '{claim.Owner}'. Remove the duplicate.";

        var owner = other.IsOwnerHidden ? "another stack" : $"service '{other.Owner}'";
        var location = other.Port.HostIp is null or "" ? "" : $" on {other.Port.HostIp}";
        return $"Port {port} is already published by {owner}{location}. Choose another port or remove it.";
    }
}

/// <summary>The node port chosen for a published port that names none, or why none is available.</summary>
internal abstract record PortAllocation
{
    private PortAllocation() { }

    internal sealed record AllocatedPort(int Published) : PortAllocation;

    /// <param name="Reason">The error message.</param>
    internal sealed record Exhausted(string Reason) : PortAllocation;
}

/// <summary>A published port and the service that owns it.</summary>
/// <param name="Owner">The service's full name, for example <c>shop_web</c>.</param>
internal sealed record PortClaim(string Owner, PublishedPort Port)
{
    /// <summary>Whether the reader of a conflict may not see the owner.</summary>
    public bool IsOwnerHidden { get; init; }

    // Comparing the numbers first avoids formatting two claims for each pair of ports.
    public bool ConflictsWith(PortClaim other) =>
        Port.Published > 0
        && Port.Published == other.Port.Published
        && ExclusiveResourceClaim.FromPort(Port).ConflictsWith(ExclusiveResourceClaim.FromPort(other.Port));
}
