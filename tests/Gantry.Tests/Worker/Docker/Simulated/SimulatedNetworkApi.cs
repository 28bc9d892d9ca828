using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Tests.Worker.Docker.Simulated;

internal sealed class SimulatedNetworkApi(SimulatedEngineState state) : IEngineNetworkApi
{
    public async Task<string> CreateAsync(CreateNetworkRequest body, CancellationToken ct)
    {
        var call = new EngineCallDescription("create network", body.Name);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            if (state.Network(body.Name) is not null)
                throw SimulatedErrorFactory.Conflict(call, $"network with name {body.Name} already exists");
            var subnet = body.Addressing?.Config is [{ Subnet: { } text }, ..] ? IPNetwork.Parse(text) : FreeSubnet(call);
            if (state.Networks.Exists(n => n.Overlaps(subnet)))
                throw SimulatedErrorFactory.Forbidden(call, "Pool overlaps with other one on this address space");
            return Add(state, body, subnet).Id;
        }
    }

    public async Task<NetworkDetails> InspectAsync(string network, CancellationToken ct)
    {
        var call = new EngineCallDescription("inspect network", network);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var found = Find(call, network);
            return found.Details(Members(found));
        }
    }

    public async Task<IReadOnlyList<NetworkDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct)
    {
        var call = new EngineCallDescription("list networks");
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
            return [.. state.Networks.Where(n => Matches(call, filter, n)).Select(n => n.Details(members: []))];
    }

    public async Task RemoveAsync(string network, CancellationToken ct)
    {
        var call = new EngineCallDescription("remove network", network);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var found = Find(call, network);
            if (found.IsPredefined)
                throw SimulatedErrorFactory.Forbidden(call, $"{network} is a pre-defined network and cannot be removed");
            if (Members(found).Any())
            {
                throw SimulatedErrorFactory.Forbidden(call,
                    $"error while removing network: network {found.Body.Name} id {found.Id} has active endpoints");
            }

            state.Networks.Remove(found);
            Publish(state, found, "destroy");
        }
    }

    public async Task ConnectAsync(string network, string container, EndpointSettings endpoint, CancellationToken ct)
    {
        var call = new EngineCallDescription($"connect container '{container}' to network", network);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (to, member) = (Find(call, network), state.Container(call, container));
            if (member.Endpoints.ContainsKey(to.Body.Name))
                throw SimulatedErrorFactory.Forbidden(call, $"endpoint with name {member.Name} already exists in network {to.Body.Name}");
            if (!member.IsRunning)
            {
                member.Endpoints[to.Body.Name] = endpoint;
                return;
            }

            var address = to.Take(endpoint.Addresses?.Ipv4Address) ?? throw SimulatedErrorFactory.Forbidden(call, "Address already in use");
            member.Endpoints[to.Body.Name] = SimulatedHostResourceAllocator.Placed(endpoint, to, address);
        }
    }

    public async Task DisconnectAsync(string network, string container, bool force, CancellationToken ct)
    {
        var call = new EngineCallDescription($"disconnect container '{container}' from network", network);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (from, member) = (Find(call, network), state.Container(call, container));
            if (!member.Endpoints.Remove(from.Body.Name, out var endpoint))
                throw SimulatedErrorFactory.Forbidden(call, $"container {member.Id} is not connected to network {from.Body.Name}");
            if (endpoint.IpAddress is { Length: > 0 } address)
                from.Return(address);
        }
    }

    /// <summary>Call only under the state's lock.</summary>
    public static SimulatedNetwork Add(SimulatedEngineState state, CreateNetworkRequest body, IPNetwork subnet)
    {
        var network = new SimulatedNetwork(state.NextId(), body, subnet, state.Time.GetUtcNow());
        state.Networks.Add(network);
        Publish(state, network, "create");
        return network;
    }

    private static void Publish(SimulatedEngineState state, SimulatedNetwork network, string action) => state.Events.Publish(
        "network", action, network.Id,
        new Dictionary<string, string> { ["name"] = network.Body.Name, ["type"] = network.Body.Driver ?? "bridge" });

    private static bool Matches(EngineCallDescription call, EngineObjectFilter filter, SimulatedNetwork network) =>
        filter.Terms.All(term => term.Key switch
        {
            "label" => term.Value.TrueForAll(label => SimulatedEngineState.HasLabel(network.Body.Labels, label)),
            "name" => term.Value.Exists(n => network.Body.Name.Contains(n, StringComparison.Ordinal)),
            "id" => term.Value.Exists(i => network.Id.StartsWith(i, StringComparison.Ordinal)),
            _ => throw SimulatedErrorFactory.BadRequest(call, $"Invalid filter '{term.Key}'"),
        });

    private IEnumerable<SimulatedContainer> Members(SimulatedNetwork network) =>
        state.Containers.Where(c => c.IsRunning && c.Endpoints.ContainsKey(network.Body.Name));

    // The engine's default pools: 172.17 to 172.31, a /16 each. After that it fails.
    private IPNetwork FreeSubnet(EngineCallDescription call)
    {
        for (var second = 17; second < 32; second++)
        {
            var subnet = IPNetwork.Parse(string.Create(CultureInfo.InvariantCulture, $"172.{second}.0.0/16"));
            if (!state.Networks.Exists(n => n.Overlaps(subnet)))
                return subnet;
        }

        throw SimulatedErrorFactory.ServerError(
            call, "could not find an available, non-overlapping IPv4 address pool among the defaults to assign to the network");
    }

    private SimulatedNetwork Find(EngineCallDescription call, string network) =>
        state.Network(network) ?? throw SimulatedErrorFactory.NotFound(call, $"network {network} not found");
}

/// <summary>A network with its subnet and the addresses taken on it.</summary>
internal sealed class SimulatedNetwork(string id, CreateNetworkRequest body, IPNetwork subnet, DateTimeOffset created)
{
    private readonly SortedSet<uint> _taken = [];

    public string Id => id;

    public CreateNetworkRequest Body => body;

    public IPNetwork Subnet => subnet;

    public bool IsPredefined => body.Name is "bridge" or "host" or "none";

    public string Gateway => body.Addressing?.Config?[0].Gateway ?? Text(Number(subnet.BaseAddress) + 1);

    /// <returns>Null if the wanted address is taken, or none is left.</returns>
    public string? Take(string? wanted)
    {
        var first = Number(subnet.BaseAddress) + 1;
        var last = Number(subnet.BaseAddress) + (uint)(1L << (32 - subnet.PrefixLength)) - 2;
        var gateway = Number(IPAddress.Parse(Gateway));
        if (wanted is not null)
            return _taken.Add(Number(IPAddress.Parse(wanted))) ? wanted : null;
        for (var address = first; address <= last; address++)
        {
            if (address != gateway && _taken.Add(address))
                return Text(address);
        }

        return null;
    }

    public void Return(string address) => _taken.Remove(Number(IPAddress.Parse(address)));

    public bool Overlaps(IPNetwork other) => subnet.Contains(other.BaseAddress) || other.Contains(subnet.BaseAddress);

    /// <param name="members">The running containers on it.</param>
    public NetworkDetails Details(IEnumerable<SimulatedContainer> members) => new()
    {
        Id = id,
        Name = body.Name,
        Created = created,
        Scope = "local",
        Driver = body.Driver ?? "bridge",
        Internal = body.Internal is true,
        Attachable = body.Attachable is true,
        EnableIpv6 = body.EnableIpv6 is true,
        Addressing = new NetworkIpamConfig
        {
            Driver = "default",
            Config = [new IpamAddressPool(subnet.ToString(), Gateway)],
        },
        Containers = members.ToDictionary(
            c => c.Id,
            c => new NetworkContainer
            {
                Name = c.Name,
                Ipv4Address = string.Create(CultureInfo.InvariantCulture, $"{c.Endpoints[body.Name].IpAddress}/{subnet.PrefixLength}"),
            }),
        Options = body.Options,
        Labels = body.Labels,
    };

    private static uint Number(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork
        ? System.Buffers.Binary.BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes())
        : throw new NotSupportedException($"The simulated engine only supports IPv4, but {address} is not an IPv4 address.");

    private static string Text(uint number) =>
        new IPAddress([(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number]).ToString();
}
