using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>Reads the host's resolvers from resolv.conf(5), again whenever the file has changed.</summary>
internal sealed class ResolvConfReader(string path)
{
    // The C library reads at most three, so no other program on this host uses a fourth either.
    private const int MaxServers = 3;

    private readonly Lock _lock = new();
    private (DateTime Written, long Bytes) _seen;
    private IReadOnlyList<IPEndPoint> _servers = [];

    /// <returns>The last servers that the file has listed; empty if it never had one.</returns>
    public IReadOnlyList<IPEndPoint> GetServers()
    {
        // One stat per forwarded query is cheap. A file watch could silently break when the file is replaced by a
        // rename or a link, as DHCP clients and systemd-resolved do.
        lock (_lock)
        {
            try
            {
                var file = new FileInfo(path);
                file = file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file;
                var state = (file.LastWriteTimeUtc, file.Length);
                if (state != _seen)
                {
                    // A DHCP client empties the file while it has no lease.
                    if (Parse(File.ReadAllText(file.FullName)) is [_, ..] servers)
                        _servers = servers;
                    _seen = state;
                }
            }
            catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
            {
                // Missing, or being replaced right now: keep the old servers until the next check.
            }

            return _servers;
        }
    }

    /// <summary>Parses the text of a resolv.conf file. Pure.</summary>
    public static IReadOnlyList<IPEndPoint> Parse(string text)
    {
        var servers = new List<IPEndPoint>();
        foreach (var line in text.Split('\n'))
        {
            var words = line.Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
            if (words is ["nameserver", var address, ..] && IPAddress.TryParse(address, out var ip))
                servers.Add(new IPEndPoint(ip, DnsSettings.StandardPort));
        }

        return [.. servers.Distinct().Take(MaxServers)];
    }
}
