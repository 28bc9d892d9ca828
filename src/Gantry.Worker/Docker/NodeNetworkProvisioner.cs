using System.Net;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Docker;

/// <summary>
/// The networks of this node's tasks. Creates our own when first needed, with the range that the manager assigned, and
/// looks up the ranges of external ones.
/// </summary>
/// <param name="interfaces">Ranges of the machine's interfaces, CIDR.</param>
/// <param name="onUpdated">
/// Called with the ranges of all external networks by name whenever one of them changed.
/// </param>
internal sealed class NodeNetworkProvisioner(
    IEngine engine,
    string clusterId,
    Func<IReadOnlyList<string>> interfaces,
    Action<IReadOnlyDictionary<string, ExternalNetworkSubnet>> onUpdated
) : IDisposable
{
    private readonly SemaphoreSlim _one = new(1, 1);
    private readonly ChangeSignal _created = new();

    // Stores the range that each network was found or created with: a network that is assigned anew may get another.
    private readonly Dictionary<string, string?> _ready = [];
    private readonly HashSet<string> _dropped = [];
    private readonly ContainerAddressAllocator _addresses = new(engine);
    private readonly RejectedAddressRanges _rejections = new(interfaces);
    private volatile bool _hasAssignment;
    private volatile Dictionary<string, AssignedNetwork> _assigned = [];
    private volatile Dictionary<string, ExternalNetworkSubnet>? _external;

    /// <summary>Ranges that were assigned but cannot be used.</summary>
    public IReadOnlyList<SubnetConflict> Refused => _rejections.GetConflicts(_assigned);

    public void Assign(IReadOnlyList<AssignedNetwork> networks)
    {
        var before = _assigned;
        var current = networks.ToDictionary(n => n.Spec.Name);
        _assigned = current;
        _hasAssignment = true;
        lock (_ready)
        {
            _dropped.UnionWith(before.Values.Where(n => !n.Spec.External).Select(n => n.Spec.Name));
            _dropped.ExceptWith(current.Keys);
        }
    }

    /// <summary>Clears the cached state, because the engine restarted or someone removed a network.</summary>
    public void Forget()
    {
        lock (_ready)
            _ready.Clear();
    }

    /// <summary>Address of our DNS server on the network, which is the bridge's address. Null while unknown.</summary>
    public IPAddress? FindGateway(string network)
    {
        if (_assigned.GetValueOrDefault(network) is not { } assigned)
            return null;
        if (assigned.Spec.External)
            return _external?.GetValueOrDefault(network) is { } range ? IPAddress.Parse(range.Gateway) : null;
        return assigned.Subnet is { } subnet
            ? NetworkSubnetCalculator.GetGateway(IPNetwork.Parse(subnet), assigned.Gateway)
            : null;
    }

    /// <summary>
    /// Whether an address on the network is not enough to identify its owner: other nodes have the same range, or other
    /// stacks may have containers there. On an internal network, the address does not show whether the container has
    /// external access.
    /// </summary>
    public bool IsAmbiguous(string network, string stack) =>
        _assigned.GetValueOrDefault(network) is { } assigned
        && (
            assigned.Spec.External
            || assigned.Spec.Internal
            || assigned.Spec.Subnet is not null
            || assigned.Stack != stack
        );

    public bool IsInternal(string network) => _assigned.GetValueOrDefault(network) is { Spec.Internal: true };

    /// <summary>
    /// Inspects every assigned external network, because others may create, change or remove them at any time.
    /// </summary>
    public async Task InspectExternalNetworksAsync(CancellationToken ct)
    {
        // Skip the engine call if there are no external networks and there were none before.
        var desired = _assigned.Values.Where(n => n.Spec.External).Select(n => n.Spec.Name).ToList();
        if (desired.Count == 0 && _external is null or { Count: 0 })
            return;
        await _one.WaitAsync(ct);
        try
        {
            var seen = new Dictionary<string, ExternalNetworkSubnet>();
            foreach (var network in desired)
            {
                if (
                    await FindAsync(network, ct) is { } details
                    && ExternalNetworkInspector.FindRange(details) is { } range
                )
                    seen[network] = range;
            }

            Become(seen);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>
    /// Completes when the next network is created. The manager cannot compare a network with the file until it is
    /// reported.
    /// </summary>
    public Task NextCreation => _created.Next;

    /// <summary>Lists the engine's current networks in one call.</summary>
    public async Task<NodeNetworkList> GetInventoryAsync(CancellationToken ct)
    {
        // The engine creates a network's interface before it lists the network, so a range assigned to us is ours or
        // about to be. If somebody else has that range, the engine rejects our network and lists theirs.
        var ofMachine = interfaces().Except(_assigned.Values.Select(n => n.Subnet).OfType<string>());
        var networks = await engine.Networks.ListAsync(EngineObjectFilter.None, ct);

        // A network of ours that is no longer assigned still occupies its range until its last container is gone.
        // Before the first assignment those cannot be identified.
        var ours = networks
            .Where(n => IsOurs(n) && (!_hasAssignment || _assigned.ContainsKey(n.Name)))
            .SelectMany(n => n.Addressing.GetRanges())
            .ToHashSet();
        var others = networks.SelectMany(n => n.Addressing.GetRanges());
        return new NodeNetworkList(
            [.. others.Union(ofMachine).Where(r => !ours.Contains(r)).Distinct().Order(StringComparer.Ordinal)],
            [
                .. from network in networks
                where IsOurs(network)
                let assigned = _assigned.GetValueOrDefault(network.Name)
                where assigned is { Spec.External: false }
                orderby network.Name
                select NetworkCreateRequestMapper.ToSpec(network, assigned.Spec),
            ]
        );
    }

    /// <param name="mustBePlain">Refuses a network that is external or more than a bridge without options.</param>
    /// <exception cref="EngineException">
    /// The network cannot be created, a foreign network has its name, or it is not plain.
    /// </exception>
    public async Task EnsureAsync(string network, bool mustBePlain, CancellationToken ct)
    {
        // `docker system prune` removes every network without a running container. A list is cheap: an inspection
        // reads all containers on the network.
        var wasReady = IsReady(network);
        List<NetworkDetails> existing =
            wasReady || mustBePlain ? [.. (await ListOursAsync(ct)).Where(n => n.Name == network)] : [];
        if (mustBePlain)
            RequirePlain(network, existing);
        if (wasReady)
        {
            if (existing.Count > 0)
                return;
            lock (_ready)
                _ready.Remove(network);
        }

        // One at a time: the engine creates duplicates when asked for the same name concurrently. Later callers find
        // the existing network.
        await _one.WaitAsync(ct);
        try
        {
            if (IsReady(network) || !await ProvisionAsync(network, ct))
                return;
            lock (_ready)
                _ready[network] = _assigned.GetValueOrDefault(network)?.Subnet;
            _created.Raise();
        }
        finally
        {
            _one.Release();
        }
    }

    /// <returns>The task's networks, with the addresses that the engine must not choose.</returns>
    /// <param name="reserved">The addresses of containers that are about to be restarted, by network.</param>
    public async Task<IReadOnlyList<NetworkAttachment>> AssignAddressesAsync(
        AssignedTask task,
        ILookup<string, string> reserved,
        CancellationToken ct
    )
    {
        var addressed = new List<NetworkAttachment>();
        foreach (var attachment in task.Container.Networks)
            addressed.Add(
                _assigned.GetValueOrDefault(attachment.Network) is { } network
                    ? await _addresses.ChooseAsync(task, attachment, network, [.. reserved[attachment.Network]], ct)
                    : attachment
            );
        return addressed;
    }

    /// <summary>
    /// Removes networks that are no longer assigned to this node, once no task uses them. Makes no engine call if there
    /// are none, and tries each only once: failures are left to <see cref="RemoveUnusedAsync"/>.
    /// </summary>
    /// <param name="inUse">
    /// Returns the networks that containers of this node's tasks are on; called only if needed.
    /// </param>
    public async Task RemoveDroppedAsync(Func<IReadOnlySet<string>> inUse, CancellationToken ct)
    {
        IReadOnlySet<string> used;
        lock (_ready)
        {
            if (_dropped.Count == 0 || _dropped.IsSubsetOf(used = inUse()))
                return;
        }

        await RemoveUnusedAsync(used, ct);
    }

    /// <summary>
    /// Removes our networks that this node no longer needs. Those still in use are kept until the next call.
    /// </summary>
    /// <param name="inUse">Networks that containers of this node's tasks are on.</param>
    public async Task RemoveUnusedAsync(IReadOnlySet<string> inUse, CancellationToken ct)
    {
        // Create no networks meanwhile: one that is assigned again could be found ready and then be removed.
        await _one.WaitAsync(ct);
        try
        {
            var ours = await ListOursAsync(ct);
            lock (_ready)
                _dropped.IntersectWith(ours.Select(n => n.Name));

            // The engine would refuse to remove a network in use, on each of the many changes while a stack is removed.
            foreach (var network in ours.Where(n => !_assigned.ContainsKey(n.Name) && !inUse.Contains(n.Name)))
                await RemoveAsync(network, ct);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>The engine's networks that this cluster has created.</summary>
    public Task<IReadOnlyList<NetworkDetails>> ListOursAsync(CancellationToken ct) =>
        engine.Networks.ListAsync(EngineObjectFilter.FromLabel($"{GantryObjectLabels.Cluster}={clusterId}"), ct);

    public void Dispose() => _one.Dispose();

    // Checks both the assigned spec and the existing network: either may have changed since the deploy.
    private void RequirePlain(string network, List<NetworkDetails> existing)
    {
        if (
            _assigned.GetValueOrDefault(network)?.Spec is { } spec
            && (
                spec.External
                || existing
                    .Select(n => NetworkCreateRequestMapper.ToSpec(n, spec))
                    .Append(spec)
                    .Any(HostPrivilegeDetector.HasHostAccess)
            )
        )
            throw EngineException.CreateRefused(
                null,
                new EngineCallDescription("join the network", network),
                "it is external or has driver options, and no user with the role operator has allowed that. Ask a user with this role to deploy the stack again"
            );
    }

    private bool IsReady(string network)
    {
        lock (_ready)
            return _ready.TryGetValue(network, out var subnet)
                && subnet == _assigned.GetValueOrDefault(network)?.Subnet;
    }

    private async Task RemoveAsync(NetworkDetails network, CancellationToken ct)
    {
        lock (_ready)
        {
            _ready.Remove(network.Name);
            _dropped.Remove(network.Name);
        }

        try
        {
            await engine.Networks.RemoveAsync(network.Id, ct);
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused)
        {
            // Another client removed the network, or a foreign container is still attached.
        }
    }

    /// <returns>Whether the network is ours and need not be inspected again.</returns>
    private async Task<bool> ProvisionAsync(string network, CancellationToken ct)
    {
        var assigned = _assigned.GetValueOrDefault(network)
            ?? throw EngineException.CreateRefused(
                null,
                new EngineCallDescription("join the network", network),
                "the manager has not assigned this network to the node"
            );
        var existing = await FindAsync(network, ct);
        if (assigned.Spec.External)
        {
            Join(network, existing);
            return false;
        }

        if (assigned.Subnet is null)
            throw SubnetUnavailableException.CreateNotAllocated(network, assigned.Problem);
        if (existing is not null && IsOurs(existing) && !existing.Addressing.HasRange(assigned.Subnet))
        {
            // The network's range has been rejected since it was created. It cannot be removed while containers are
            // attached.
            await engine.Networks.RemoveAsync(existing.Id, ct);
            existing = null;
        }

        // A Gantry network can have a rejected range. This happens if the engine was still creating it for a replaced
        // task, and its interface was mistaken for a foreign one.
        if (existing is null)
            await CreateAsync(assigned, assigned.Subnet, ct);
        else if (!IsOurs(existing))
            throw EngineException.CreateRefused(
                null,
                new EngineCallDescription("create the network", network),
                "a network with this name already exists, but was not created by Gantry. Remove it, or declare it as external in the compose file"
            );
        else if (_rejections.IsGivenUp(assigned, assigned.Subnet))
            throw _rejections.Reject(assigned, assigned.Subnet, cause: null);
        return true;
    }

    private void Join(string network, NetworkDetails? existing)
    {
        var problem = existing is null
            ? "it is an external network that does not exist on this node. Create it first"
            : ExternalNetworkInspector.FindProblem(existing);
        if (problem is not null || existing is null || ExternalNetworkInspector.FindRange(existing) is not { } range)
            throw EngineException.CreateRefused(
                null,
                new EngineCallDescription("join the network", network),
                problem ?? "its subnet is invalid"
            );
        Become(new Dictionary<string, ExternalNetworkSubnet>(_external ?? []) { [network] = range });
    }

    private void Become(Dictionary<string, ExternalNetworkSubnet> seen)
    {
        if (
            _external is { } known
            && known.Count == seen.Count
            && seen.All(s => known.GetValueOrDefault(s.Key) == s.Value)
        )
            return;
        _external = seen;
        onUpdated(seen);
    }

    private async Task CreateAsync(AssignedNetwork assigned, string subnet, CancellationToken ct)
    {
        // A range from the compose file is the user's responsibility: the engine reports what is wrong with it, unless
        // another network of ours has it. The manager never lets two have the same, so that one is about to be removed.
        if (assigned.Spec.Subnet is null && !_rejections.IsUsable(assigned, subnet))
            throw _rejections.Reject(assigned, subnet, cause: null);
        try
        {
            // The engine finishes the call even if its task is replaced meanwhile, and the next task must find the
            // network.
            await engine.Networks.CreateAsync(
                NetworkCreateRequestMapper.ToRequest(assigned, clusterId, subnet),
                CancellationToken.None
            );
            _rejections.Accept(assigned);
        }
        catch (EngineException ex)
            when (ex.IsConflict && ex.Reason.Contains("network with name", StringComparison.Ordinal))
        {
            throw SubnetUnavailableException.CreateAlreadyExists(assigned.Spec.Name, ex);
        }
        catch (EngineException ex)
            when (ex.Reason.Contains("overlap", StringComparison.Ordinal) && assigned.Spec.Subnet is null)
        {
            throw _rejections.Reject(assigned, subnet, ex);
        }
        catch (EngineException ex) when (ex.Reason.Contains("overlap", StringComparison.Ordinal))
        {
            if (await FindSubnetOwnerAsync(subnet, ct) is not { } old)
                throw;
            if (!_assigned.ContainsKey(old.Name))
                await RemoveAsync(old, ct);
            throw SubnetUnavailableException.CreateStillInUse(assigned.Spec.Name, subnet, old.Name, ex);
        }
        catch (EngineException ex) when (IsNodeFault(assigned.Spec, ex))
        {
            throw ex.ToNodeFault();
        }
    }

    // For example, a reload of the firewall has removed the chains that the engine creates only at its start.
    private static bool IsNodeFault(NetworkSpec network, EngineException failure) =>
        failure is { Failure: EngineFailureReason.Refused, Status: HttpStatusCode.InternalServerError }
        && network is { IsBridge: true, Subnet: null, Options.Count: 0 };

    private async Task<NetworkDetails?> FindSubnetOwnerAsync(string subnet, CancellationToken ct)
    {
        var desired = IPNetwork.Parse(subnet);
        return (await ListOursAsync(ct)).FirstOrDefault(n =>
            n.Addressing.GetRanges().Any(r => IPNetwork.TryParse(r, out var range) && range.Overlaps(desired))
        );
    }

    private async Task<NetworkDetails?> FindAsync(string network, CancellationToken ct)
    {
        try
        {
            var found = await engine.Networks.InspectAsync(network, ct);
            return found.Name == network ? found : null;
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            return null;
        }
    }

    private bool IsOurs(NetworkDetails network) =>
        network.Labels.GetValueOrDefault(GantryObjectLabels.Cluster) == clusterId;
}
