using System.Globalization;
using Gantry.Model.Wire;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Lets a container finish what clients have asked of it before it gets the stop signal: first no new connections reach it,
/// then those that are open end, or a bound is reached. A container without connections is not held up.
/// </summary>
internal sealed class ConnectionDrainer(TaskRunnerContext node, TimeProvider time)
{
    /// <summary>
    /// Clients that resolved its name just before it was withdrawn still connect in this time, and on a busy machine packets that
    /// took the old route are still on their way.
    /// </summary>
    private static readonly TimeSpan LastClients = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long nodes may take to lead no more clients to it. The manager stops waiting for a node once it is down; this bound is for
    /// one that is stuck, and for a manager that is away.
    /// </summary>
    private static readonly TimeSpan LongestWithdrawal = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan CheckPeriod = TimeSpan.FromMilliseconds(50);

    /// <param name="wanted">The newest assignment: its bound may change, for example when the stack is removed meanwhile.</param>
    public async Task RunAsync(Func<AssignedTask> wanted, ObservedTaskContainer? container, CancellationToken ct)
    {
        // On the machine's own network, connections cannot be told from those of others.
        if (container is not { Phase: ContainerPhase.Running, Addresses.Count: > 0, Pid: > 0 })
            return;
        var since = time.GetTimestamp();
        while (wanted().DrainFor > TimeSpan.Zero && GetsClients(wanted(), container) && time.GetElapsedTime(since) < LongestWithdrawal)
            await Task.Delay(CheckPeriod, time, ct);
        if (!await IsIdleAsync(wanted, container, ct))
            node.ForgetConnections(container.Addresses);
    }

    /// <returns>False if the bound was reached.</returns>
    private async Task<bool> IsIdleAsync(Func<AssignedTask> wanted, ObservedTaskContainer container, CancellationToken ct)
    {
        var since = time.GetTimestamp();
        long? idleSince = null;
        while (wanted().DrainFor > time.GetElapsedTime(since))
        {
            await Task.Delay(CheckPeriod, time, ct);

            // Reading thousands of closed connections takes long, and one that opens meanwhile is not seen: look twice.
            var now = time.GetTimestamp();
            if (GetsClients(wanted(), container) || node.ConnectionsOf(container.Pid) > 0)
                idleSince = null;
            else if (idleSince is { } first && time.GetElapsedTime(first, now) >= LastClients && IsStillIdle(container))
                return true;
            else
                idleSince ??= now;
        }

        return false;
    }

    private bool GetsClients(AssignedTask task, ObservedTaskContainer container) => task.IsAnnounced || node.Published.Contains(container.Addresses) == true;

    // In this order: a client that is answered while the kernel's flows are read is no longer connecting, but has a socket.
    private bool IsStillIdle(ObservedTaskContainer container) => !node.ForgetConnections(container.Addresses) && node.ConnectionsOf(container.Pid) == 0;
}

/// <summary>
/// Counts a container's open TCP connections that others opened, from the socket tables of its first process
/// (<c>/proc/PID/net/tcp</c>, <c>tcp6</c>): those to a port on which it listens. Connections from the container itself do not
/// count.
/// </summary>
internal static class InboundConnectionCounter
{
    private const string Listening = "0A";

    // Two sides of one TCP connection end one after the other. These have sent all and the client has it all (FIN_WAIT2,
    // TIME_WAIT, CLOSE). In any other state the kernel may still hold a part of the answer, although the process has closed
    // the socket; it is lost with the container, and the client waits for it without end.
    private static readonly string[] Ended = ["05", "06", "07", Listening];

    // Each four bytes are in the byte order of the machine, so an IPv4 address ends with its first byte.
    private const string LoopbackV4 = "7F";
    private const string LoopbackV6 = "00000000000000000000000001000000";
    private const string MappedV4 = "0000000000000000FFFF0000";
    private const int LettersOfV4 = 8;

    /// <returns>0 if the process cannot be seen.</returns>
    public static int Of(int pid) => pid <= 0 ? 0 : In([.. Read($"/proc/{pid}/net/tcp"), .. Read($"/proc/{pid}/net/tcp6")]);

    /// <param name="table">Lines such as <c>0: 0100007F:1F90 00000000:0000 0A …</c>; the heading is ignored.</param>
    public static int In(IEnumerable<string> table)
    {
        var sockets = table.Select(line => line.Split(' ', 5, StringSplitOptions.RemoveEmptyEntries)).Where(fields => fields.Length > 3).ToList();
        var listening = sockets.Where(s => s[3] == Listening).Select(s => PortOf(s[1])).ToHashSet();
        return sockets.Count(s => !Ended.Contains(s[3]) && listening.Contains(PortOf(s[1])) && !IsLoopback(s[2]));
    }

    private static string[] Read(string path)
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or the kernel has no IPv6.
            return [];
        }
    }

    private static int PortOf(string endpoint) =>
        int.TryParse(endpoint.AsSpan(endpoint.IndexOf(':', StringComparison.Ordinal) + 1), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var port) ? port : -1;

    private static bool IsLoopback(string endpoint)
    {
        var address = endpoint[..endpoint.IndexOf(':', StringComparison.Ordinal)];
        var isV4 = address.Length == LettersOfV4 || address.StartsWith(MappedV4, StringComparison.Ordinal);
        return address == LoopbackV6 || (isV4 && address.EndsWith(LoopbackV4, StringComparison.Ordinal));
    }
}
