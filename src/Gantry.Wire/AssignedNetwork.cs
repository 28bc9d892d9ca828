using Gantry.Model.Networks;

namespace Gantry.Wire;

/// <summary>A network that must exist on the node, and the DNS names on it.</summary>
/// <param name="Services">Null: unchanged since the last update.</param>
/// <param name="Subnet">This node's subnet, CIDR. Null for an external network: the worker asks its engine.</param>
public sealed record AssignedNetwork(
    NetworkSpec Spec,
    string? Stack,
    string? Subnet,
    IReadOnlyList<ServiceNetworkEndpoints>? Services
)
{
    /// <summary>
    /// This node's address on the network: for an external network as found by its worker, otherwise as set in the
    /// file. Null: the first address of the subnet.
    /// </summary>
    public string? Gateway { get; init; }

    /// <summary>
    /// Null: <see cref="Services"/> is the complete list. Otherwise it contains only services that changed since the
    /// last update, and these, given by full name, were removed.
    /// </summary>
    public IReadOnlyList<string>? GoneServices { get; init; }

    /// <summary>The network's subnets on all nodes, CIDR. Empty when it does not span nodes.</summary>
    public IReadOnlyList<string> Parts
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Null: <see cref="Parts"/> is the complete list. Otherwise it contains only those added since the last update,
    /// and these were removed.
    /// </summary>
    public IReadOnlyList<string>? GoneParts { get; init; }

    /// <summary>
    /// Where the file's subnet is the same on all nodes: the blocks of it from which this node gives addresses, CIDR.
    /// </summary>
    public IReadOnlyList<string> Blocks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The IPv6 subnet, the same on all nodes, CIDR. Null: it has none that spans nodes.</summary>
    public string? Ipv6Subnet { get; init; }

    /// <summary>The blocks of <see cref="Ipv6Subnet"/> from which this node gives addresses, CIDR.</summary>
    public IReadOnlyList<string> Ipv6Blocks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Addresses that files fix for certain tasks: no other task gets them.</summary>
    public IReadOnlyList<string> FixedAddresses
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Why there is no subnet, or no replacement for one that this node rejected, for display. Null when there is no
    /// problem.
    /// </summary>
    public string? Problem { get; init; }

    /// <summary>
    /// Returns the network with its complete lists of services and parts, by applying this update to what the worker
    /// had before.
    /// </summary>
    public AssignedNetwork ApplyTo(AssignedNetwork? before)
    {
        var whole = GoneParts is { } goneParts
            ? this with
            {
                Parts = [.. (before?.Parts ?? []).Except(goneParts).Union(Parts)],
                GoneParts = null,
            }
            : this;
        if (Services is not { } reported)
            return whole with { Services = before?.Services };
        if (GoneServices is not { } removed)
            return whole;
        var others = (before?.Services ?? []).ExceptBy(removed.Concat(reported.Select(s => s.FullName)), s =>
            s.FullName
        );
        return whole with
        {
            Services = [.. others.Concat(reported).OrderBy(s => s.FullName, StringComparer.Ordinal)],
            GoneServices = null,
        };
    }

    /// <summary>Returns the update for a worker that knows the network as it was before.</summary>
    public AssignedNetwork DiffFrom(AssignedNetwork before)
    {
        var update = ToEmptyUpdate();
        if (!ReferenceEquals(Parts, before.Parts))
            update = update with
            {
                Parts = [.. Parts.Except(before.Parts)],
                GoneParts = [.. before.Parts.Except(Parts)],
            };
        if (Services is null || ReferenceEquals(Services, before.Services))
            return update;
        if (before.Services is not { } known)
            return update with { Services = Services };

        var gone = known.Select(service => service.FullName).Except(Services.Select(service => service.FullName));
        return update with { Services = [.. Services.Except(known)], GoneServices = [.. gone] };
    }

    /// <summary>Returns the update for a worker that knows all services and parts of the network.</summary>
    public AssignedNetwork ToEmptyUpdate() =>
        this with
        {
            Services = null,
            GoneServices = null,
            Parts = [],
            GoneParts = [],
        };
}
