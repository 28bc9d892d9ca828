using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gantry.Host.Files;
using Gantry.Manager.Crypto;
using Gantry.Model.Managers;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Store.Etcd;

namespace Gantry.Nodes.Replication;

/// <summary>How one etcd member is started.</summary>
internal sealed record EtcdLaunch(
    ManagerFolder Folder,
    ManagerMembership Membership,
    ReplicationSettings Settings,
    string Binary
)
{
    /// <summary>
    /// Whether the member founds a cluster. Only for the first start: later, a member whose data is gone would found an
    /// empty one.
    /// </summary>
    public bool IsFounder { get; init; }

    /// <summary>Makes the member forget all others, and keeps them out. Only for a copy of the data.</summary>
    public bool IsIsolated { get; init; }

    /// <summary>Where the member is now, if the address of its machine may have changed since the promotion.</summary>
    public string? CurrentPeerUrl { get; init; }

    /// <summary>
    /// Asks the manager at a peer URL to let this machine connect to it, and tells whether one has answered. Null for a
    /// member that has no peers yet.
    /// </summary>
    public Func<Uri, CancellationToken, Task<bool>>? RequestAdmissionAsync { get; init; }

    /// <summary>A name in the member's certificate that no other member has. It is never resolved.</summary>
    public string CertificateName => $"{Membership.MemberId}.invalid";

    /// <summary>Writes the member's certificate, and returns its command.</summary>
    public ProcessStartInfo Prepare(string[] launcher, DateTimeOffset now)
    {
        using var authority = X509Certificate2.CreateFromPem(Membership.Group.Authority, Membership.Group.Authority);
        using var peer = new ClusterCaKeys(authority).IssuePeer(
            [
                new Uri(Membership.PeerUrl).DnsSafeHost,
                new Uri(CurrentPeerUrl ?? Membership.PeerUrl).DnsSafeHost,
                CertificateName,
            ],
            now
        );
        DurableFile.Write(Folder.GetPath("ca.pem"), Encoding.ASCII.GetBytes(authority.ExportCertificatePem()));
        DurableFile.Write(Folder.GetPath("peer.pem"), Encoding.ASCII.GetBytes(ExportWithKey(peer)));

        var start = new ProcessStartInfo(launcher[0], [.. launcher[1..], Binary, $"{Environment.ProcessId}"])
        {
            WorkingDirectory = Folder.FullPath,
            RedirectStandardError = true,
        };

        // Such variables belong to another etcd, or would send the traffic between members through a proxy.
        foreach (
            var name in start
                .Environment.Keys.Where(k =>
                    k.StartsWith("ETCD_", StringComparison.Ordinal)
                    || k.EndsWith("_PROXY", StringComparison.OrdinalIgnoreCase)
                )
                .ToList()
        )
            start.Environment.Remove(name);
        foreach (var (name, value) in BuildOptions())
            start.Environment[$"ETCD_{name}"] = $"{value}";
        return start;
    }

    /// <returns>The certificate and its private key, PEM.</returns>
    public static string ExportWithKey(X509Certificate2 certificate) =>
        $"{certificate.ExportCertificatePem()}\n{ClusterCaFiles.ExportKey(certificate)}\n";

    private Dictionary<string, object?> BuildOptions() =>
        new()
        {
            ["NAME"] = Membership.MemberId,
            ["DATA_DIR"] = ManagerFolder.EtcdDataName,
            ["LOG_LEVEL"] = "error",
            ["LISTEN_CLIENT_URLS"] = $"unix://{ManagerFolder.SocketName}",
            ["ADVERTISE_CLIENT_URLS"] = $"unix://{ManagerFolder.SocketName}",
            ["ENABLE_GRPC_GATEWAY"] = false,
            ["LISTEN_PEER_URLS"] = IsIsolated ? "unix://peer:0" : $"https://{Settings.PeerListen}",
            ["INITIAL_ADVERTISE_PEER_URLS"] = Membership.PeerUrl,
            ["INITIAL_CLUSTER"] = Membership.InitialCluster,
            ["INITIAL_CLUSTER_STATE"] = IsFounder ? "new" : "existing",
            ["INITIAL_CLUSTER_TOKEN"] = Membership.MemberId,
            ["FORCE_NEW_CLUSTER"] = IsIsolated,
            ["PEER_CERT_FILE"] = "peer.pem",
            ["PEER_KEY_FILE"] = "peer.pem",
            ["PEER_TRUSTED_CA_FILE"] = "ca.pem",
            ["PEER_CLIENT_CERT_AUTH"] = true,

            // The CA identifies a member. On a machine with several addresses, connections may come from any of them.
            ["EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION"] = true,
            ["ELECTION_TIMEOUT"] = (long)Membership.Group.ElectionTimeout.TotalMilliseconds,
            ["HEARTBEAT_INTERVAL"] = (long)Membership.Group.ElectionTimeout.TotalMilliseconds / 10,
            ["MAX_TXN_OPS"] = 2 * EtcdBackend.OwnMemberLimits.Operations,
            ["MAX_REQUEST_BYTES"] = 2 * EtcdBackend.OwnMemberLimits.Bytes,
            ["QUOTA_BACKEND_BYTES"] = Settings.QuotaBytes,
            ["AUTO_COMPACTION_MODE"] = "periodic",
            ["AUTO_COMPACTION_RETENTION"] = "5m",

            // etcd keeps this many writes in memory, 100,000 by default.
            ["SNAPSHOT_COUNT"] = 2_000,
        };
}
