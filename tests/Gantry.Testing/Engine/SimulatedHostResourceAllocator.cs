using System.Globalization;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>
/// Allocates host resources to a container: networks and volumes when created, addresses and ports when started.
/// </summary>
internal static class SimulatedHostResourceAllocator
{
    public static void Attach(SimulatedEngineState state, SimulatedContainer container)
    {
        var body = container.Body;
        foreach (
            var (network, endpoint) in GetNetworks(body.NetworkingConfig?.EndpointsConfig, body.HostConfig?.NetworkMode)
        )
            container.Endpoints[network] = endpoint;
        foreach (var (name, path) in GetVolumes(body.HostConfig ?? new HostConfig(), body.Volumes))
        {
            var volume = name ?? state.CreateId();
            SimulatedVolumeApi.Ensure(state, new CreateVolumeRequest(volume));
            container.Volumes.Add((volume, path, IsAnonymous: name is null));
        }
    }

    /// <exception cref="EngineException">
    /// A network is missing, or an address or port is taken. Nothing remains allocated then.
    /// </exception>
    public static void Occupy(SimulatedEngineState state, EngineCallDescription call, SimulatedContainer container)
    {
        foreach (var port in GetHostPorts(container))
        {
            if (
                state.ForeignPorts.Contains(port)
                || state.Containers.Any(c => c.IsRunning && GetHostPorts(c).Contains(port))
            )
            {
                throw SimulatedErrorFactory.ServerError(
                    call,
                    "driver failed programming external connectivity on endpoint "
                        + $"{container.Name}: Bind for 0.0.0.0:{port} failed: port is already allocated"
                );
            }
        }

        var networks = container
            .Endpoints.Keys.Select(name =>
                (
                    Name: name,
                    Network: state.GetNetwork(name)
                        ?? throw SimulatedErrorFactory.NotFound(call, $"network {name} not found")
                )
            )
            .ToList();
        var taken = new List<(SimulatedNetwork Network, string Address)>();
        foreach (var (name, network) in networks.Where(n => n.Network.Body.Name is not ("host" or "none")))
        {
            if (network.Take(container.Endpoints[name].Addresses?.Ipv4Address) is not { } address)
            {
                taken.ForEach(t => t.Network.Return(t.Address));
                throw SimulatedErrorFactory.Forbidden(
                    call,
                    $"no available IPv4 addresses on network {name}, or Address already in use"
                );
            }

            taken.Add((network, address));
            container.Endpoints[name] = AssignAddress(container.Endpoints[name], network, address);
        }
    }

    public static EndpointSettings AssignAddress(EndpointSettings endpoint, SimulatedNetwork network, string address) =>
        endpoint with
        {
            NetworkId = network.Id,
            Gateway = network.Gateway,
            IpAddress = address,
            IpPrefixLength = network.Subnet.PrefixLength,
        };

    /// <summary>As on the real engine, a binding counts only if its port is exposed.</summary>
    public static IReadOnlyDictionary<string, IReadOnlyList<PortBinding>?> PublishPorts(CreateContainerRequest body) =>
        (body.HostConfig?.PortBindings ?? new Dictionary<string, IReadOnlyList<PortBinding>?>())
            .Where(binding => body.ExposedPorts?.ContainsKey(binding.Key) is true)
            .ToDictionary();

    private static IEnumerable<int> GetHostPorts(SimulatedContainer container) =>
        PublishPorts(container.Body)
            .Values.SelectMany(bindings => bindings ?? [])
            .Where(b => !string.IsNullOrEmpty(b.HostPort))
            .Select(b => int.Parse(b.HostPort ?? "", CultureInfo.InvariantCulture));

    private static IEnumerable<KeyValuePair<string, EndpointSettings>> GetNetworks(
        IReadOnlyDictionary<string, EndpointSettings>? endpoints,
        string? mode
    )
    {
        if (endpoints is { Count: > 0 })
            return endpoints;
        if (mode?.StartsWith("container:", StringComparison.Ordinal) is true)
            return [];
        return [new(mode is null or "default" ? "bridge" : mode, new EndpointSettings())];
    }

    private static IEnumerable<(string? Name, string Path)> GetVolumes(
        HostConfig host,
        IReadOnlyDictionary<string, EmptyObject>? anonymous
    ) =>
        [
            .. (host.Mounts ?? []).Where(m => m.Type == "volume").Select(m => (m.Source, m.Target)),
            .. (host.Binds ?? []).Select(b => b.Split(':')).Where(b => !b[0].StartsWith('/')).Select(b => (b[0], b[1])),
            .. (anonymous?.Keys ?? []).Select(path => ((string?)null, path)),
        ];
}
