using System.Globalization;

namespace Gantry.Worker.Networking;

/// <summary>
/// The kernel's timeouts for tracked connections. A connection loses its address translation when its entry expires.
/// </summary>
internal static class ConntrackTimeouts
{
    private const string Prefix = "/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_";

    /// <summary>
    /// Keeps a connection that one side has closed as long as an open one, instead of 60 s: the other side may still
    /// answer. kube-proxy raises the same setting. When the table is full, the kernel drops these entries early.
    /// </summary>
    /// <returns>The reason why the timeout cannot be set, or null on success.</returns>
    public static string? ExtendCloseWait()
    {
        try
        {
            var seconds = Read("established");
            if (Read("close_wait") < seconds)
                File.WriteAllText(Prefix + "close_wait", $"{seconds}");
            return null;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return ex.Message;
        }
    }

    private static long Read(string state) =>
        long.Parse(File.ReadAllText(Prefix + state), CultureInfo.InvariantCulture);
}
