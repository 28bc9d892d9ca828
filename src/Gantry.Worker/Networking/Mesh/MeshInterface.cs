using System.Net;
using System.Net.Sockets;
using Gantry.Model.Networks;
using Gantry.Wire;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// The network interface through which this node reaches the containers of others, with its peers, address and routes.
/// It outlives the process. Only one plan may be applied at a time.
/// </summary>
/// <param name="name">Unique on the machine, at most 15 characters.</param>
/// <param name="key">Null if WireGuard is not installed.</param>
internal sealed class MeshInterface(string name, WireGuardKey? key, TimeProvider time) : IMeshInterface
{
    private const string Ip = "ip";

    /// <summary>
    /// A folder for each interface. Unlike those in /sys, it always shows the process's own network namespace.
    /// </summary>
    private const string Interfaces = "/proc/sys/net/ipv4/conf";

    /// <summary>The bytes that WireGuard adds to a packet over IPv6.</summary>
    private const int Overhead = 80;

    private const int DefaultMtu = 1500;

    /// <summary>
    /// Any host on the path can report a smaller MTU. If the path really is smaller, the kernel fragments WireGuard's
    /// packets.
    /// </summary>
    private const int MinMtu = 1280;

    /// <summary>Holds the node's own address where no interface of ours does.</summary>
    private const string Loopback = "lo";

    /// <summary>How long a change that leaves the routes as they are, such as a removed peer, can stay unrepaired.</summary>
    private static readonly TimeSpan ComparisonInterval = TimeSpan.FromSeconds(30);

    /// <summary>Longer than one attempt of the resolver, so that a second name server is tried.</summary>
    private static readonly TimeSpan ResolveTimeout = TimeSpan.FromSeconds(6);

    private readonly StaleVolumeServer _staleVolumes = new(time);

    private (MeshConfig Config, string Routes, long At)? _compared;

    // True at first: the previous process may have left the address behind.
    private bool _mayHaveLoopbackAddress = true;
    private MeshConfig? _encrypted;

    // The addresses of the other nodes, as resolved at the last change: a resolver outage must not take the mesh down.
    private IPAddress[] _addresses = [];
    private int? _appliedMaxMtu;

    public int MaxMtu { get; private set; } = MeshMtuLimits.Max;

    public async Task<string> ResolveNameAsync(MeshConfig config, CancellationToken ct) =>
        config.IsEncrypted ? name : (await FindRouteAsync(config.Others[0], ct)).Device;

    public async Task<bool> ApplyAsync(MeshConfig config, CancellationToken ct)
    {
        // The routes go when the interface, its address or its link goes. They can be read without starting a program.
        var routes = LocalSubnet.ReadRoutes();
        if (
            _compared is { } last
            && (last.Config, last.Routes) == (config, routes)
            && time.GetElapsedTime(last.At) < ComparisonInterval
        )
            return false;
        _compared = null;
        if (await CompareAsync(config, ct))
            return true;
        _compared = (config, routes, time.GetTimestamp());
        return false;
    }

    public async Task RemoveAsync(CancellationToken ct)
    {
        await RemoveLinkAsync(ct);
        if (_mayHaveLoopbackAddress)
            await RemoveLoopbackAddressAsync(ct);
    }

    public async Task<IReadOnlyList<string>> ShareSubnetsAsync(IReadOnlySet<string?> shared, CancellationToken ct)
    {
        List<string> foreign = [];
        foreach (var connected in LocalSubnet.ReadAll().Where(c => c.Interface != name))
        {
            if (shared.Contains($"{connected.Range}"))
                await LocalBridges.EnableProxyArpAsync(connected.Interface, ct);
            else
                foreign.Add($"{connected.Range}");
        }

        return foreign;
    }

    public Task<IReadOnlyList<MeshPeer>> ReadPeersAsync(AppliedMeshConfig mesh, CancellationToken ct) =>
        MeshPeerReader.ReadAsync(mesh, ct);

    public Task SetMtuAsync(int bytes, CancellationToken ct) => RunAsync(["link", "set", name, "mtu", $"{bytes}"], ct);

    public Task<double?> PingAsync(MeshNode node, int bytes, TimeSpan timeout, CancellationToken ct) =>
        MeshPeerReader.MeasureRoundTripAsync(node, bytes, timeout, ct);

    public Task ServeStaleVolumesAsync(MeshConfig? config)
    {
        var down = config?.Others.Where(node => node.StaleVolumes is not null) ?? [];
        var answers = down.ToDictionary(MeshConfig.GetAddress, node => node.StaleVolumes!);
        return _staleVolumes.ServeAsync(config?.Address ?? IPAddress.None, answers);
    }

    public Task<IReadOnlyList<StaleVolume>> AskForStaleVolumesAsync(MeshNode node, CancellationToken ct) =>
        _staleVolumes.AskAsync(MeshConfig.GetAddress(node), ct);

    private async Task<bool> CompareAsync(MeshConfig config, CancellationToken ct)
    {
        if (!config.IsEncrypted)
        {
            await RemoveLinkAsync(ct);
            _mayHaveLoopbackAddress = true;
            return await ApplyRoutesAsync(config, Loopback, ct);
        }

        var isChanged = !Exists(name);
        if (isChanged)
            await RemoveLoopbackAddressAsync(ct);
        isChanged |= await EncryptAsync(
            config.WithoutInvalidPeers(),
            key ?? throw CreateNotInstalledError("the wg command is missing"),
            ct
        );
        return await ApplyRoutesAsync(config, name, ct) || isChanged;
    }

    private async Task RemoveLinkAsync(CancellationToken ct)
    {
        if (Exists(name))
            await SystemTool.TryRunAsync(Ip, ["link", "delete", name], "", ct);
    }

    private async Task RemoveLoopbackAddressAsync(CancellationToken ct)
    {
        await SystemTool.TryRunAsync(Ip, ["-4", "address", "flush", "dev", Loopback, "label", LoopbackLabel], "", ct);
        _mayHaveLoopbackAddress = false;
    }

    private string LoopbackLabel => $"{Loopback}:{name[^Math.Min(name.Length, 12)..]}";

    private static bool Exists(string device) => Directory.Exists(Path.Combine(Interfaces, device));

    private async Task<bool> EncryptAsync(MeshConfig config, WireGuardKey secret, CancellationToken ct)
    {
        if (!Exists(name))
        {
            await CreateAsync(ct);
            _appliedMaxMtu = null;
        }

        // WireGuard would find a node that moved by its next packet, which may be a keepalive in 25 s.
        var moved = config.FindMovedPeers(_encrypted ?? config);
        var dump = await SystemTool.TryRunAsync(WireGuardKey.Executable, ["show", name, "dump"], "", ct)
            is { IsOk: true } shown
            ? shown.Output
            : "";
        var isChanged = moved.Count > 0 || !config.IsIn(dump, secret);
        if (isChanged || _encrypted is null || _addresses.Length < config.Others.Count)
        {
            var resolved = await Task.WhenAll(config.Others.Select(node => TryResolveAddressAsync(node, ct)));
            IPAddress[] addresses = [.. resolved.OfType<IPAddress>()];
            if (isChanged || (_encrypted is not null && addresses.Length > _addresses.Length))
                await SyncAsync(
                    FormatConfig(config, secret, resolved, MeshConfig.ParseConnectedPeers(dump).Except(moved)),
                    ct
                );
            _addresses = addresses;
        }

        _encrypted = config;
        await LimitMtuAsync(config, ct);
        return isChanged;
    }

    // Given names, wg would resolve them itself, and fail for all peers if one has no address.
    private static string FormatConfig(
        MeshConfig config,
        WireGuardKey secret,
        IPAddress?[] resolved,
        IEnumerable<string> connected
    )
    {
        var peers = config.Others.Zip(resolved, (node, address) => node with { Address = $"{address}" }).ToList();
        var unresolved = peers.Where(peer => peer.Address is "").Select(peer => peer.PublicKey!);
        return (config with { Others = peers }).FormatWireGuardConfig(secret, connected.Concat(unresolved).ToHashSet());
    }

    private async Task SyncAsync(string configuration, CancellationToken ct)
    {
        var set = await SystemTool.TryRunAsync(
            WireGuardKey.Executable,
            ["syncconf", name, "/dev/stdin"],
            configuration,
            ct
        );
        if (set is not { IsOk: true })
            throw new NetworkingException(
                $"WireGuard cannot be set up: {set?.Errors.Trim() ?? "the wg command is missing"}. Containers on other nodes cannot be reached until this is fixed."
            );
    }

    // Kernels since 5.6 have WireGuard; on others the user-space program does the same, only slower.
    private async Task CreateAsync(CancellationToken ct)
    {
        if (await SystemTool.TryRunAsync(Ip, ["link", "add", name, "type", "wireguard"], "", ct) is { IsOk: true })
            return;
        var started = await SystemTool.TryRunAsync("wireguard-go", [name], "", ct)
            ?? throw CreateNotInstalledError(
                "this kernel does not support WireGuard, and wireguard-go is not installed"
            );
        // It logs to standard output. Standard error may have only its banner.
        if (!started.IsOk)
            throw new NetworkingException(
                $"wireguard-go did not start: {(started.Output.Length > 0 ? started.Output : started.Errors).Trim()}"
            );
    }

    /// <param name="device">The interface that gets the node's own address.</param>
    private async Task<bool> ApplyRoutesAsync(MeshConfig config, string device, CancellationToken ct)
    {
        var desired = config.IsEncrypted
            ?
            [
                .. config
                    .Others.SelectMany(MeshConfig.GetRanges)
                    .Select(r => $"{FormatRange(r)} dev {device} src {config.Address}"),
            ]
            : await BuildDirectRoutesAsync(config, ct);
        var known = await RunAsync(["-4", "-o", "route", "show", "table", "main"], ct);
        var ours = known
            .Split('\n')
            .Select(NormalizeRoute)
            .Where(r => r.EndsWith($" src {config.Address}", StringComparison.Ordinal))
            .ToList();
        var address = await RunAsync(["-4", "-o", "address", "show", "dev", device], ct);
        var hasAddress = address.Contains($" {config.Address}/32 ", StringComparison.Ordinal);
        if (hasAddress && ours.ToHashSet().SetEquals(desired))
            return false;
        var label = config.IsEncrypted ? device : LoopbackLabel;

        // A node that got another range must give up its earlier address. The kernel removes that one's routes with it.
        if (!hasAddress)
            await RunAsync(["-4", "address", "flush", "dev", device, "label", label], ct);
        await RunAsync(["address", "replace", $"{config.Address}/32", "dev", device, "label", label], ct);
        await RunAsync(["link", "set", device, "up"], ct);
        var changes = ours.Except(desired)
            .Select(route => $"route delete {route}\n")
            .Concat(desired.Except(ours).Select(route => $"route replace {route}\n"));
        await RunAsync(["-batch", "-"], ct, string.Concat(changes));
        return true;
    }

    // "10.128.64.0/18 dev gantryx scope link src 10.128.63.129": the scope follows from the rest.
    private static string NormalizeRoute(string route) =>
        route.Trim().Replace(" scope link", "", StringComparison.Ordinal);

    // A single address is listed without its prefix length.
    private static string FormatRange(string range) =>
        range.EndsWith("/32", StringComparison.Ordinal) ? range[..^3] : range;

    private static async Task<List<string>> BuildDirectRoutesAsync(MeshConfig config, CancellationToken ct)
    {
        var routes = new List<string>();
        foreach (var node in config.Others)
        {
            var (address, device, isDirect) = await FindRouteAsync(node, ct);
            if (!isDirect)
                throw new NetworkingException(
                    $"Node {node.Name} ({address}) is not in the same local network, so it can only be reached through the WireGuard mesh, which is off. Run 'gantry cluster update --mesh wireguard'."
                );
            routes.AddRange(
                MeshConfig
                    .GetRanges(node)
                    .Select(r => $"{FormatRange(r)} via {address} dev {device} src {config.Address}")
            );
        }

        return routes;
    }

    // Use the smallest MTU on the path to any node: a packet that is too large for one would be lost there.
    // Only MeshMtuSearch raises it, because it may have found that less passes than the kernel assumes.
    private async Task LimitMtuAsync(MeshConfig config, CancellationToken ct)
    {
        var path = Math.Clamp(_addresses.Select(GetPathMtu).Min() ?? DefaultMtu, MinMtu, DefaultMtu);
        MaxMtu = Math.Min(path - Overhead, config.MaxMtu);
        if (MaxMtu != _appliedMaxMtu && ReadMtu(name) > MaxMtu)
            await SetMtuAsync(MaxMtu, ct);
        _appliedMaxMtu = MaxMtu;
    }

    /// <summary>
    /// Returns the kernel's path MTU: the MTU of the interface, of the route, or what a router on the way has reported.
    /// Sends nothing.
    /// </summary>
    /// <returns>Null while there is no route.</returns>
    private static int? GetPathMtu(IPAddress address)
    {
        // source: ip(7) IP_MTU at IPPROTO_IP, ipv6(7) IPV6_MTU at IPPROTO_IPV6
        var (level, option) = address.AddressFamily == AddressFamily.InterNetwork ? (0, 14) : (41, 24);
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(address, port: 9);
            Span<byte> mtu = stackalloc byte[sizeof(int)];
            socket.GetRawSocketOption(level, option, mtu);
            return BitConverter.ToInt32(mtu);
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private async Task<IPAddress?> TryResolveAddressAsync(MeshNode node, CancellationToken ct)
    {
        try
        {
            return await ResolveAddressAsync(node, ct).WaitAsync(ResolveTimeout, time, ct);
        }
        catch (Exception ex) when (ex is NetworkingException or TimeoutException or ArgumentException)
        {
            return null;
        }
    }

    private static async Task<IPAddress> ResolveAddressAsync(MeshNode node, CancellationToken ct)
    {
        try
        {
            return (await System.Net.Dns.GetHostAddressesAsync(node.Address, ct))
                .OrderBy(a => a.AddressFamily != AddressFamily.InterNetwork)
                .First();
        }
        catch (SocketException ex)
        {
            throw new NetworkingException(
                $"Node {node.Name} cannot be reached: its address {node.Address} does not resolve ({ex.Message}).",
                ex
            );
        }
    }

    private static async Task<(IPAddress Address, string Device, bool IsDirect)> FindRouteAsync(
        MeshNode node,
        CancellationToken ct
    )
    {
        var address = await ResolveAddressAsync(node, ct);
        var words = (await RunAsync(["-o", "route", "get", $"{address}"], ct)).Split(
            ' ',
            StringSplitOptions.RemoveEmptyEntries
        );
        var device = words[Array.IndexOf(words, "dev") + 1];
        return (address, device, !words.Contains("via"));
    }

    /// <summary>The largest packet that an interface sends, in bytes.</summary>
    /// <exception cref="NetworkingException">There is no such interface.</exception>
    public static int ReadMtu(string device) =>
        InterfaceMtuReader.Read(device) ?? throw new NetworkingException($"The interface {device} does not exist.");

    /// <summary>Runs the command <c>ip</c>.</summary>
    /// <returns>The tool's output.</returns>
    /// <exception cref="NetworkingException">The tool is missing or failed.</exception>
    public static async Task<string> RunAsync(IReadOnlyList<string> arguments, CancellationToken ct, string input = "")
    {
        var result = await SystemTool.TryRunAsync(Ip, arguments, input, ct)
            ?? throw new NetworkingException(
                "Command 'ip' not found, so other nodes cannot be reached. Install the iproute2 package."
            );
        return result.IsOk
            ? result.Output
            : throw new NetworkingException($"'{Ip} {string.Join(' ', arguments)}' failed: {result.Errors.Trim()}");
    }

    private static NetworkingException CreateNotInstalledError(string description) =>
        new(
            $"Containers on other nodes cannot be reached: {description}. Install the packages wireguard-tools and wireguard-go, or, if all nodes are on one trusted network, run 'gantry cluster update --mesh off'."
        );
}
