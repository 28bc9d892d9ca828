using System.Net.Sockets;
using System.Text;

namespace Gantry.Hosting;

/// <summary>Reports the startup state to systemd (sd_notify: one datagram to the socket that it named).</summary>
internal static class SystemdNotifier
{
    public static async Task NotifyAsync(string state, Func<string, string?> getVariable)
    {
        // After STOPPING=1, systemd would kill a process that restarts in place instead of exiting.
        if (ProcessLifetime.IsRestarting || getVariable("NOTIFY_SOCKET") is not { Length: > 0 } path)
            return;

        // A leading @ means the abstract namespace, whose names start with a zero byte.
        var address = path[0] == '@' ? '\0' + path[1..] : path;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        await socket.SendToAsync(Encoding.UTF8.GetBytes(state), new UnixDomainSocketEndPoint(address));
    }
}
