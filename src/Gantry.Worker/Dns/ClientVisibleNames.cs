using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>The names that one client may see. Pure and immutable.</summary>
internal sealed class ClientVisibleNames
{
    private readonly NetworkNameIndex[] _networks;
    private readonly string? _stack;
    private readonly bool _onlyFullNames;
    private readonly Dictionary<string, NameTarget[]>? _own;
    private ClientVisibleNames? _ipv6;

    private ClientVisibleNames(
        IReadOnlyList<NetworkNameIndex> networks,
        IReadOnlyList<IPEndPoint> servers,
        string? stack,
        bool onlyFullNames,
        Dictionary<string, NameTarget[]>? own = null
    )
    {
        _own = own;
        _networks = [.. networks];
        _stack = stack;
        _onlyFullNames = onlyFullNames;
        Servers = servers;
    }

    /// <summary>DNS servers for names that we do not know. Empty uses the node's.</summary>
    public IReadOnlyList<IPEndPoint> Servers { get; }

    public ExternalLookupPolicy Outside { get; private init; }

    /// <summary>The names that a container of a stack on these networks sees.</summary>
    /// <param name="own">Names that resolve to the container itself if they have no other address.</param>
    public static ClientVisibleNames CreateForContainer(
        IReadOnlyList<NetworkNameIndex> networks,
        IReadOnlyList<IPEndPoint> servers,
        string? stack,
        ExternalLookupPolicy outside,
        Dictionary<string, NameTarget[]>? own = null
    ) =>
        new(networks, servers, stack, onlyFullNames: false, own)
        {
            Outside = outside,
            _ipv6 = networks.Any(n => n.Ipv6 is not null)
                ? new([.. networks.Select(n => n.Ipv6).OfType<NetworkNameIndex>()], [], stack, onlyFullNames: false)
                : null,
        };

    /// <summary>
    /// Creates the names that the host can resolve: the full names on every network. Short names are excluded, because
    /// they differ between stacks. IPv6 is excluded, because all nodes have the same IPv6 address and replies would not
    /// reach this one.
    /// </summary>
    public static ClientVisibleNames CreateForHost(IReadOnlyList<NetworkNameIndex> networks) =>
        new(networks, [], stack: null, onlyFullNames: true);

    /// <returns>
    /// Null if this client may not see the name; empty if the service has neither a virtual address nor a replica in
    /// service.
    /// </returns>
    /// <remarks>
    /// A service in the client's own stack takes precedence even if it has no replicas. Otherwise the client could
    /// reach another stack's service of the same name, such as its database. An alias in another stack never overrides
    /// a service's full name.
    /// </remarks>
    public IReadOnlyList<NameTarget>? Find(string name)
    {
        IReadOnlyList<NameTarget>? found = null;
        if (_stack is not null)
        {
            foreach (var network in _networks)
                found = SelectFirstWithAddress(found, network.FindIn(_stack, name));
        }

        found ??= FindOnAny(name, onlyFullNames: true)
            ?? (_onlyFullNames ? null : FindOnAny(name, onlyFullNames: false) ?? FindOnNamedNetwork(name));
        return SelectFirstWithAddress(found, _own?.GetValueOrDefault(name));
    }

    /// <param name="targets">
    /// The result of <see cref="Find"/>: on a network with IPv6, the name may belong to another service.
    /// </param>
    /// <returns>The IPv6 addresses of the same services.</returns>
    public IReadOnlyList<NameTarget> FindIpv6(string name, IReadOnlyList<NameTarget> targets) =>
        _ipv6?.Find(name) is { } found
            ?
            [
                .. found.Where(f =>
                    targets.Any(t =>
                        t.Service.Name == f.Service.Name
                        && t.Service.Stack == f.Service.Stack
                        && t.IsUnserved == f.IsUnserved
                    )
                ),
            ]
            : [];

    // Docker's NAME.NETWORK comes last, so that a network with the name of a stack does not hide SERVICE.STACK.
    private IReadOnlyList<NameTarget>? FindOnNamedNetwork(string qualified)
    {
        foreach (var network in _networks)
        {
            if (
                network.RemoveNetworkName(qualified) is { } name
                && (
                    network.FindIn(_stack ?? "", name)
                    ?? network.Find(name, onlyFullNames: true)
                    ?? network.Find(name, onlyFullNames: false)
                )
                    is { } found
            )
                return SelectFirstWithAddress(found, _own?.GetValueOrDefault(name));
        }

        return null;
    }

    private IReadOnlyList<NameTarget>? FindOnAny(string name, bool onlyFullNames)
    {
        IReadOnlyList<NameTarget>? found = null;
        foreach (var network in _networks)
            found = SelectFirstWithAddress(found, network.Find(name, onlyFullNames));
        return found;
    }

    // Only the first network with an address answers: mixing networks would return the same replica twice.
    // A virtual address without replicas gives way to an address at which something answers.
    private static IReadOnlyList<NameTarget>? SelectFirstWithAddress(
        IReadOnlyList<NameTarget>? found,
        IReadOnlyList<NameTarget>? next
    ) =>
        found switch
        {
            null or [] => next ?? found,
            [{ IsUnserved: true }, ..] when next is [{ IsUnserved: false }, ..] => next,
            _ => found,
        };

    /// <returns>
    /// The full name of the replica or service at this address, or null if it is on none of this client's networks.
    /// </returns>
    public string? FindName(IPAddress address) =>
        _networks.Select(network => network.FindName(address)).FirstOrDefault(name => name is not null);
}
