using System.Globalization;
using Gantry.SystemTests.Labs;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Containers on two machines joined by WireGuard as one does it by hand: a network on each engine, and a route to the
/// other's.
/// </summary>
internal static class PlainWireGuard
{
    public const string Container = "bench";

    private const int Port = 51999;

    public static async Task JoinAsync(LabMachine one, LabMachine other, CancellationToken ct)
    {
        var (oneKey, otherKey) = (
            await HostTool.RunAsync(ct, "wg", "genkey"),
            await HostTool.RunAsync(ct, "wg", "genkey")
        );
        await StartAsync(one, oneKey, other, otherKey, ct);
        await StartAsync(other, otherKey, one, oneKey, ct);
    }

    public static string AddressOn(LabMachine machine) =>
        string.Create(CultureInfo.InvariantCulture, $"10.96.{machine.Number}.2");

    private static async Task StartAsync(
        LabMachine machine,
        string key,
        LabMachine peer,
        string peerKey,
        CancellationToken ct
    )
    {
        // The machines share the folder in which wireguard-go has a socket for each name.
        var device = machine.Network.Name;

        // As Gantry: the kernel's WireGuard where there is one. Answers keep the containers' addresses, so nothing is
        // masqueraded.
        await machine.Network.RunAsync(
            ct,
            "bash",
            "-ec",
            $"""
            ip link add {device} type wireguard 2>/dev/null || wireguard-go {device}
            wg set {device} listen-port {Port} private-key <(echo {key}) peer $(echo {peerKey} | wg pubkey) endpoint {peer.Address}:{Port} allowed-ips {GetRange(
                peer
            )}
            ip link set {device} mtu 1420 up
            ip route add {GetRange(peer)} dev {device}
            iptables -w -I DOCKER-USER -i {device} -j ACCEPT
            """
        );
        await machine.Engine.RunDockerAsync(
            ct,
            "network",
            "create",
            "--subnet",
            GetRange(machine),
            "--opt",
            "com.docker.network.bridge.enable_ip_masquerade=false",
            Container
        );
        await machine.Engine.RunDockerAsync(
            ct,
            "run",
            "--detach",
            "--network",
            Container,
            "--ip",
            AddressOn(machine),
            "--name",
            Container,
            "busybox:1.36",
            "sleep",
            "100000"
        );
    }

    private static string GetRange(LabMachine machine) =>
        string.Create(CultureInfo.InvariantCulture, $"10.96.{machine.Number}.0/24");
}
