using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>A network with its subnet and the addresses taken on it.</summary>
internal sealed class SimulatedNetwork(string id, CreateNetworkRequest body, IPNetwork subnet, DateTimeOffset created)
{
    private readonly SortedSet<uint> _taken = [];

    public string Id => id;

    public DateTimeOffset Created { get; set; } = created;

    public CreateNetworkRequest Body => body;

    public IPNetwork Subnet => subnet;

    public bool IsPredefined => body.Name is "bridge" or "host" or "none";

    public string Gateway => body.Addressing?.Config?[0].Gateway ?? Format(ToNumber(subnet.BaseAddress) + 1);

    /// <returns>Null if the wanted address is taken, or none is left.</returns>
    public string? Take(string? requested)
    {
        var first = ToNumber(subnet.BaseAddress) + 1;
        var last = ToNumber(subnet.BaseAddress) + (uint)(1L << (32 - subnet.PrefixLength)) - 2;
        var gateway = ToNumber(IPAddress.Parse(Gateway));
        if (requested is not null)
            return _taken.Add(ToNumber(IPAddress.Parse(requested))) ? requested : null;
        for (var address = first; address <= last; address++)
        {
            if (address != gateway && _taken.Add(address))
                return Format(address);
        }

        return null;
    }

    public void Return(string address) => _taken.Remove(ToNumber(IPAddress.Parse(address)));

    public bool Overlaps(IPNetwork other) => subnet.Contains(other.BaseAddress) || other.Contains(subnet.BaseAddress);

    /// <param name="members">The running containers on it.</param>
    public NetworkDetails GetDetails(IEnumerable<SimulatedContainer> members) =>
        new()
        {
            Id = id,
            Name = body.Name,
            Created = Created,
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
                    Ipv4Address = string.Create(
                        CultureInfo.InvariantCulture,
                        $"{c.Endpoints[body.Name].IpAddress}/{subnet.PrefixLength}"
                    ),
                }
            ),
            Options = body.Options,
            Labels = body.Labels,
        };

    private static uint ToNumber(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork
            ? BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes())
            : throw new NotSupportedException(
                $"The simulated engine only supports IPv4, but {address} is not an IPv4 address."
            );

    private static string Format(uint number) =>
        new IPAddress([(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number]).ToString();
}
