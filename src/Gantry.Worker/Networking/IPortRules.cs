namespace Gantry.Worker.Networking;

/// <summary>A node's packet rules for published ports and virtual addresses. They outlive the process.</summary>
internal interface IPortRules
{
    /// <summary>
    /// Why the rules for IPv6 could not be applied last time; null if they were. Those for IPv4 do not depend on them.
    /// </summary>
    string? Ipv6Problem { get; }

    /// <summary>Compares all routes with the kernel's rules, and repairs external changes.</summary>
    /// <exception cref="NetworkingException">A tool is missing or the kernel rejected the rules; the message says which
    /// and what to do.</exception>
    /// <exception cref="ArgumentException">
    /// An invalid route: not IPv4, or a duplicate port. Nothing was changed.
    /// </exception>
    Task<PortRouteApplyResult> ApplyAsync(DesiredNftablesRuleset assigned, CancellationToken ct);

    /// <summary>
    /// Like <see cref="ApplyAsync"/>, but faster, for the many changes of a deployment: it assumes that the kernel
    /// still has the last rules and applies only the difference. Call <see cref="ApplyAsync"/> from time to time as
    /// well.
    /// </summary>
    /// <inheritdoc cref="ApplyAsync" path="/exception"/>
    Task FollowAsync(DesiredNftablesRuleset assigned, CancellationToken ct);

    /// <summary>
    /// Reads the ports that the kernel routes for this suffix, including those set by a previous process.
    /// </summary>
    /// <exception cref="NetworkingException">nftables is not installed.</exception>
    Task<IReadOnlySet<PublishedPortKey>> ReadRoutedPortsAsync(CancellationToken ct);

    /// <summary>Reads the addresses to which the rules translate each virtual address.</summary>
    Task<IReadOnlyDictionary<string, IReadOnlyList<string>>> ReadVirtualTargetsAsync(CancellationToken ct);
}
