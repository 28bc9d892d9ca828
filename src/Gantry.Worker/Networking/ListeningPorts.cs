using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Gantry.Worker.Networking;

/// <summary>
/// The ports on which processes of this host listen, read once from /proc/net. Routing such a port would silently take
/// the process's traffic away. SCTP is not checked: the kernel lists it in another format, and we know of no host that
/// listens on it.
/// </summary>
internal sealed class ListeningPorts
{
    private const string TcpListening = "0A";

    // A UDP socket without a peer. One with a peer has state 01 and receives only that peer's packets.
    private const string UdpBound = "07";

    private readonly string _proc;
    private readonly IReadOnlyList<ListeningSocket> _listeners;

    private ListeningPorts(string proc, IReadOnlyList<ListeningSocket> listeners)
    {
        _proc = proc;
        _listeners = listeners;
    }

    public static Task<ListeningPorts> ReadAsync(CancellationToken ct) => ReadAsync("/proc", ct);

    /// <param name="proc">The proc folder, normally <c>/proc</c>.</param>
    public static async Task<ListeningPorts> ReadAsync(string proc, CancellationToken ct)
    {
        var listeners = new List<ListeningSocket>();
        foreach (
            var (file, protocol) in (IEnumerable<(string, PortProtocol)>)
                [
                    ("tcp", PortProtocol.Tcp),
                    ("tcp6", PortProtocol.Tcp),
                    ("udp", PortProtocol.Udp),
                    ("udp6", PortProtocol.Udp),
                ]
        )
        {
            var path = Path.Combine(proc, "net", file);

            // A kernel without IPv6 has no tcp6.
            if (File.Exists(path))
                listeners.AddRange(Parse(await File.ReadAllLinesAsync(path, ct), protocol));
        }

        return new ListeningPorts(proc, listeners);
    }

    /// <param name="hostIp">Null for every address; then any listener on the port conflicts, as for bind(2).</param>
    /// <param name="except">Listeners to ignore, such as <c>DnsServer.Bound</c>.</param>
    /// <returns>The process that uses the port; null if none does.</returns>
    public ListeningProcess? FindHolder(
        IPAddress? hostIp,
        int port,
        PortProtocol protocol,
        IReadOnlyCollection<IPEndPoint> except
    )
    {
        var holder = _listeners.FirstOrDefault(l =>
            l.Protocol == protocol
            && l.EndPoint.Port == port
            && Overlaps(hostIp, l.EndPoint.Address)
            && !except.Contains(l.EndPoint)
        );
        return holder is null ? null : FindOwner(holder);
    }

    // "::" usually accepts IPv4 too; /proc does not say whether it does. Other IPv6 addresses never do.
    private static bool Overlaps(IPAddress? hostIp, IPAddress listener)
    {
        if (listener.Equals(IPAddress.Any) || listener.Equals(IPAddress.IPv6Any))
            return true;
        return listener.AddressFamily == AddressFamily.InterNetwork
            && (hostIp is null || hostIp.Equals(IPAddress.Any) || hostIp.Equals(listener));
    }

    private static IEnumerable<ListeningSocket> Parse(IReadOnlyList<string> lines, PortProtocol protocol)
    {
        var state = protocol == PortProtocol.Tcp ? TcpListening : UdpBound;
        foreach (var line in lines.Skip(1))
        {
            var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (words.Length > 9 && words[3] == state && TryParse(words[1]) is { } endpoint)
                yield return new ListeningSocket(protocol, endpoint, words[9]);
        }
    }

    /// <summary>
    /// Parses "0100007F:1F90": four-byte words in the machine's byte order, here little-endian, then the port.
    /// </summary>
    private static IPEndPoint? TryParse(string text)
    {
        if (text.Split(':') is not [var address, var port] || address.Length is not (8 or 32))
            return null;
        if (!ushort.TryParse(port, NumberStyles.HexNumber, null, out var number))
            return null;

        var bytes = Convert.FromHexString(address);
        for (var word = 0; word < bytes.Length; word += 4)
            Array.Reverse(bytes, word, 4);
        var ip = new IPAddress(bytes);
        return new IPEndPoint(ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip, number);
    }

    private ListeningProcess FindOwner(ListeningSocket socket)
    {
        var requested = $"socket:[{socket.Inode}]";
        foreach (
            var process in Directory.EnumerateDirectories(_proc).Where(d => int.TryParse(Path.GetFileName(d), out _))
        )
        {
            try
            {
                if (
                    Directory
                        .EnumerateFiles(Path.Combine(process, "fd"))
                        .Any(fd => new FileInfo(fd).LinkTarget == requested)
                )
                {
                    var name = File.ReadAllText(Path.Combine(process, "comm")).Trim();
                    return new ListeningProcess(socket.EndPoint, name, Path.GetFileName(process));
                }
            }
            catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
            {
                // The process ended meanwhile, or we have no permission to read it.
            }
        }

        return new ListeningProcess(socket.EndPoint, Name: null, Pid: null);
    }

    private sealed record ListeningSocket(PortProtocol Protocol, IPEndPoint EndPoint, string Inode);
}

/// <summary>The process that listens on an address.</summary>
/// <param name="Name">Null if the process cannot be seen.</param>
internal sealed record ListeningProcess(IPEndPoint EndPoint, string? Name, string? Pid)
{
    /// <summary>Returns part of a sentence: <c>process nginx (pid 812) on 0.0.0.0:80</c>.</summary>
    public string Format() => $"{(Name is null ? "another process" : $"process {Name} (pid {Pid})")} on {EndPoint}";
}
