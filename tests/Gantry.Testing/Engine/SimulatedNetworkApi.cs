using System.Globalization;
using System.Net;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

internal sealed class SimulatedNetworkApi(SimulatedEngineState state) : IEngineNetworkApi
{
    public async Task<string> CreateAsync(CreateNetworkRequest body, CancellationToken ct)
    {
        var call = new EngineCallDescription("create network", body.Name);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            if (state.GetNetwork(body.Name) is not null)
                throw SimulatedErrorFactory.Conflict(call, $"network with name {body.Name} already exists");
            var subnet = body.Addressing?.Config is [{ Subnet: { } text }, ..]
                ? IPNetwork.Parse(text)
                : FindFreeSubnet(call);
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
            return found.GetDetails(GetMembers(found));
        }
    }

    public async Task<IReadOnlyList<NetworkDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct)
    {
        var call = new EngineCallDescription("list networks");
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
            return [.. state.Networks.Where(n => Matches(call, filter, n)).Select(n => n.GetDetails(members: []))];
    }

    public async Task RemoveAsync(string network, CancellationToken ct)
    {
        var call = new EngineCallDescription("remove network", network);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var found = Find(call, network);
            if (found.IsPredefined)
                throw SimulatedErrorFactory.Forbidden(
                    call,
                    $"{network} is a pre-defined network and cannot be removed"
                );
            if (GetMembers(found).Any())
            {
                throw SimulatedErrorFactory.Forbidden(
                    call,
                    $"error while removing network: network {found.Body.Name} id {found.Id} has active endpoints"
                );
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
            var (to, member) = (Find(call, network), state.GetContainer(call, container));
            if (member.Endpoints.ContainsKey(to.Body.Name))
                throw SimulatedErrorFactory.Forbidden(
                    call,
                    $"endpoint with name {member.Name} already exists in network {to.Body.Name}"
                );
            if (!member.IsRunning)
            {
                member.Endpoints[to.Body.Name] = endpoint;
                return;
            }

            var address = to.Take(endpoint.Addresses?.Ipv4Address)
                ?? throw SimulatedErrorFactory.Forbidden(call, "Address already in use");
            member.Endpoints[to.Body.Name] = SimulatedHostResourceAllocator.AssignAddress(endpoint, to, address);
        }
    }

    public async Task DisconnectAsync(string network, string container, bool force, CancellationToken ct)
    {
        var call = new EngineCallDescription($"disconnect container '{container}' from network", network);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (from, member) = (Find(call, network), state.GetContainer(call, container));
            if (!member.Endpoints.Remove(from.Body.Name, out var endpoint))
                throw SimulatedErrorFactory.Forbidden(
                    call,
                    $"container {member.Id} is not connected to network {from.Body.Name}"
                );
            if (endpoint.IpAddress is { Length: > 0 } address)
                from.Return(address);
        }
    }

    /// <summary>Call only under the state's lock.</summary>
    public static SimulatedNetwork Add(SimulatedEngineState state, CreateNetworkRequest body, IPNetwork subnet)
    {
        var network = new SimulatedNetwork(state.CreateId(), body, subnet, state.Time.GetUtcNow());
        state.Networks.Add(network);
        Publish(state, network, "create");
        return network;
    }

    private static void Publish(SimulatedEngineState state, SimulatedNetwork network, string action) =>
        state.Events.Publish(
            "network",
            action,
            network.Id,
            new Dictionary<string, string> { ["name"] = network.Body.Name, ["type"] = network.Body.Driver ?? "bridge" }
        );

    private static bool Matches(EngineCallDescription call, EngineObjectFilter filter, SimulatedNetwork network) =>
        filter.Terms.All(term =>
            term.Key switch
            {
                "label" => term.Value.TrueForAll(label => SimulatedEngineState.HasLabel(network.Body.Labels, label)),
                "name" => term.Value.Exists(n => network.Body.Name.Contains(n, StringComparison.Ordinal)),
                "id" => term.Value.Exists(i => network.Id.StartsWith(i, StringComparison.Ordinal)),
                _ => throw SimulatedErrorFactory.BadRequest(call, $"Invalid filter '{term.Key}'"),
            }
        );

    private IEnumerable<SimulatedContainer> GetMembers(SimulatedNetwork network) =>
        state.Containers.Where(c => c.IsRunning && c.Endpoints.ContainsKey(network.Body.Name));

    // The engine's default pools: 172.17 to 172.31, a /16 each. After that it fails.
    private IPNetwork FindFreeSubnet(EngineCallDescription call)
    {
        for (var second = 17; second < 32; second++)
        {
            var subnet = IPNetwork.Parse(string.Create(CultureInfo.InvariantCulture, $"172.{second}.0.0/16"));
            if (!state.Networks.Exists(n => n.Overlaps(subnet)))
                return subnet;
        }

        throw SimulatedErrorFactory.ServerError(
            call,
            "could not find an available, non-overlapping IPv4 address pool among the defaults to assign to the network"
        );
    }

    private SimulatedNetwork Find(EngineCallDescription call, string network) =>
        state.GetNetwork(network) ?? throw SimulatedErrorFactory.NotFound(call, $"network {network} not found");
}
