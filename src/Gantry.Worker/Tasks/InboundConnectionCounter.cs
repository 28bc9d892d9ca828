using System.Globalization;
using Gantry.Model.Tasks;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Counts a container's open TCP connections that others opened, from the socket tables of its first process
/// (<c>/proc/PID/net/tcp</c>, <c>tcp6</c>): those to a port on which it listens. Connections from the container itself
/// do not count.
/// </summary>
internal static class InboundConnectionCounter
{
    private const string Listening = "0A";

    // The two sides of a TCP connection close separately. In these states (FIN_WAIT2, TIME_WAIT, CLOSE), the client has
    // received all data. In any other state, the kernel may still hold part of the response after the process has
    // closed the socket. That data would be lost with the container, and the client would wait forever.
    private static readonly string[] ClosedStates = ["05", "06", "07", Listening];

    // Each four bytes are in the byte order of the machine, so an IPv4 address ends with its first byte.
    private const string LoopbackV4 = "7F";
    private const string LoopbackV6 = "00000000000000000000000001000000";
    private const string MappedV4 = "0000000000000000FFFF0000";
    private const int Ipv4HexLength = 8;
    private const string EngineResolver = "0B00007F:";
    private const int MaxOtherPorts = 8;

    /// <returns>0 if the process cannot be seen.</returns>
    public static int Count(int pid) => CountInTable(ReadTables(pid));

    /// <summary>Returns the TCP ports of the container to which others can connect. The engine's resolver does not count.</summary>
    public static HashSet<int> ListPorts(int pid) =>
        [.. Parse(ReadTables(pid)).Where(s => s[3] == Listening && !IsLoopback(s[1])).Select(s => ParsePort(s[1]))];

    /// <inheritdoc cref="Networking.IHostNetwork.ReadPorts"/>
    public static TaskPorts? ReadPorts(int pid, IReadOnlyCollection<int> wanted)
    {
        var table = ReadTables(pid);
        if (table.Length == 0)
            return null;

        var byLoopback = Parse(table)
            .Where(s => s[3] == Listening && !s[1].StartsWith(EngineResolver, StringComparison.Ordinal))
            .ToLookup(s => IsLoopback(s[1]), s => ParsePort(s[1]));
        return new TaskPorts
        {
            Listening = Limit([.. byLoopback[false]]),
            LoopbackOnly = Limit([.. byLoopback[true].Except(byLoopback[false])]),
        };

        List<int> Limit(SortedSet<int> ports) =>
            [.. ports.Except(wanted).Take(MaxOtherPorts).Concat(ports.Intersect(wanted)).Order()];
    }

    /// <param name="table">Lines such as <c>0: 0100007F:1F90 00000000:0000 0A …</c>; the heading is ignored.</param>
    public static int CountInTable(IEnumerable<string> table)
    {
        var sockets = Parse(table);
        var listening = sockets.Where(s => s[3] == Listening).Select(s => ParsePort(s[1])).ToHashSet();
        return sockets.Count(s =>
            !ClosedStates.Contains(s[3]) && listening.Contains(ParsePort(s[1])) && !IsLoopback(s[2])
        );
    }

    private static List<string[]> Parse(IEnumerable<string> table) =>
        [
            .. table
                .Select(line => line.Split(' ', 5, StringSplitOptions.RemoveEmptyEntries))
                .Where(fields => fields.Length > 3),
        ];

    private static string[] ReadTables(int pid) =>
        pid <= 0 ? [] : [.. Read($"/proc/{pid}/net/tcp"), .. Read($"/proc/{pid}/net/tcp6")];

    private static string[] Read(string path)
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or the kernel has no IPv6.
            return [];
        }
    }

    private static int ParsePort(string endpoint) =>
        int.TryParse(
            endpoint.AsSpan(endpoint.IndexOf(':', StringComparison.Ordinal) + 1),
            NumberStyles.HexNumber,
            CultureInfo.InvariantCulture,
            out var port
        )
            ? port
            : -1;

    private static bool IsLoopback(string endpoint)
    {
        var address = endpoint[..endpoint.IndexOf(':', StringComparison.Ordinal)];
        var isV4 = address.Length == Ipv4HexLength || address.StartsWith(MappedV4, StringComparison.Ordinal);
        return address == LoopbackV6 || (isV4 && address.EndsWith(LoopbackV4, StringComparison.Ordinal));
    }
}
