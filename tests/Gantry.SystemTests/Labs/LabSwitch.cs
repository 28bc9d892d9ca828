using System.Globalization;
using System.Text.RegularExpressions;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Labs;

/// <summary>
/// The switch that connects the machines of a lab. It has its own network namespace, so labs can use the same addresses
/// without conflict.
/// </summary>
internal sealed partial class LabSwitch : IAsyncDisposable
{
    public const string Subnet = "10.99.0.0/24";

    private const string Bridge = "switch";
    private const string Gateway = "10.99.0.254";

    private readonly HostNamespace _network;

    private LabSwitch(HostNamespace network) => _network = network;

    /// <summary>The namespace of a host that is on the lab's network but is not a node.</summary>
    public HostNamespace Neighbour => _network;

    public static string GetAddress(int number) => $"10.99.0.{number}";

    public static async Task<LabSwitch> CreateAsync(CancellationToken ct)
    {
        var network = await HostNamespace.CreateAsync(ct);
        try
        {
            // Browsers run here. A link-local IPv6 address becomes valid a second or two after its interface, and
            // Chromium then aborts all requests with ERR_NETWORK_CHANGED. A fast machine is loading the page by that
            // time.
            await network.RunAsync(ct, "sysctl", "-qew", "net.ipv6.conf.default.addr_gen_mode=1");
            await IpAsync(network, ct, "link", "add", Bridge, "type", "bridge");
            await IpAsync(network, ct, "address", "add", $"{Gateway}/24", "dev", Bridge);
            await IpAsync(network, ct, "link", "set", Bridge, "up");
            return new LabSwitch(network);
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    public async Task PlugInAsync(int number, HostNamespace host, CancellationToken ct)
    {
        // Keep the MAC address across reboots, like a real network card, because the other machines cache it.
        await IpAsync(
            host,
            ct,
            "link",
            "add",
            "eth0",
            "address",
            $"02:00:00:00:01:{number:x2}",
            "type",
            "veth",
            "peer",
            "name",
            Port(number),
            "netns",
            _network.Name
        );
        await IpAsync(_network, ct, "link", "set", Port(number), "master", Bridge, "up");
        await IpAsync(host, ct, "address", "add", $"{GetAddress(number)}/24", "dev", "eth0");
        await IpAsync(host, ct, "link", "set", "eth0", "up");
        await IpAsync(host, ct, "route", "add", "default", "via", Gateway);
    }

    /// <summary>Deletes the machine's link, including its interface.</summary>
    public Task UnplugAsync(int number, CancellationToken ct) => IpAsync(_network, ct, "link", "delete", Port(number));

    public Task SetAsync(int number, bool isUp, CancellationToken ct) =>
        IpAsync(_network, ct, "link", "set", Port(number), isUp ? "up" : "down");

    /// <summary>Runs a command on a host that is on the lab's network but is not a node.</summary>
    public Task<string> RunAsync(CancellationToken ct, params string[] command) => _network.RunAsync(ct, command);

    /// <summary>Starts recording the traffic between machines.</summary>
    public Task RecordAsync(CancellationToken ct) =>
        _network.RunAsync(
            ct,
            "nft",
            """
            table bridge watch {
              set seen { type ipv4_addr . ipv4_addr . inet_proto . inet_service . inet_service; flags dynamic; size 65535; }
              chain forward {
                type filter hook forward priority 0
                ether type ip add @seen { ip saddr . ip daddr . ip protocol . th sport . th dport }
              }
            }
            """
        );

    public async Task<IReadOnlyList<SeenTraffic>> ReadTrafficAsync(CancellationToken ct) =>
        [
            .. Packet()
                .Matches(await _network.RunAsync(ct, "nft", "-n", "list", "set", "bridge", "watch", "seen"))
                .Select(m => new SeenTraffic(
                    m.Groups[1].Value,
                    m.Groups[2].Value,
                    m.Groups[3].Value,
                    Math.Min(Number(m.Groups[4]), Number(m.Groups[5]))
                )),
        ];

    /// <summary>The name of the switch, also used for the lab's other resources.</summary>
    public string Name => _network.Name;

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    private static int Number(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"(\S+) \. (\S+) \. (\S+) \. (\d+) \. (\d+)")]
    private static partial Regex Packet();

    private static string Port(int number) => $"port{number}";

    private static async Task IpAsync(HostNamespace target, CancellationToken ct, params string[] args) =>
        await HostTool.RunAsync(ct, ["ip", "-n", target.Name, .. args]);
}

/// <param name="Protocol">The IP protocol number.</param>
/// <param name="Port">The lower of the two ports, which is the server's.</param>
internal sealed record SeenTraffic(string From, string To, string Protocol, int Port);
