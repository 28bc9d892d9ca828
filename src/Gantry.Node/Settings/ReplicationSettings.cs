using System.Net;

namespace Gantry.Nodes.Settings;

/// <summary>The options of a server that matter only with several managers.</summary>
/// <param name="PeerListen">Where its etcd member listens for the others.</param>
/// <param name="EtcdBinary">Null to search for it.</param>
/// <param name="ElectionTimeout">Used by the first manager. The others take it over when they join.</param>
internal sealed record ReplicationSettings(IPEndPoint PeerListen, string? EtcdBinary, TimeSpan ElectionTimeout)
{
    public static readonly ReplicationSettings Default = new(
        new IPEndPoint(IPAddress.Any, 4003),
        EtcdBinary: null,
        TimeSpan.FromMilliseconds(500)
    );

    /// <summary>The size of its database file at which etcd refuses writes.</summary>
    public long QuotaBytes { get; init; } = 2L << 30;
}
