using System.Net;
using Gantry.Model.Managers;
using Gantry.Model.Threading;
using Gantry.Nodes.Replication;
using Gantry.Wire;
using Gantry.Worker.Networking;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Managers;

/// <summary>
/// Lets only nodes connect to this manager's etcd member. The port is open whenever the filter could be what keeps the member from
/// its peers. See decision 0097.
/// </summary>
internal sealed partial class PeerPortFilter(
    NodeContext node,
    EtcdSupervisor etcd,
    HttpsManagerClient client,
    NodeAddressTracker nodeAddresses
)
{
    private const int MaxLeaderlessElections = 10;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AdmissionTimeout = TimeSpan.FromSeconds(3);

    /// <summary>A reload of the machine's firewall deletes all tables.</summary>
    private static readonly TimeSpan RewriteInterval = TimeSpan.FromMinutes(5);

    private readonly ILogger _log = node.Logs.CreateLogger<PeerPortFilter>();
    private long? _hadLeaderAt;
    private bool _hasWarned;

    /// <summary>Asks the manager at the host of a peer URL to let this machine connect to its replication port.</summary>
    /// <returns>False if no manager has answered.</returns>
    public static async Task<bool> RequestAdmissionAsync(
        ManagerDialer dialer,
        NodeCredentials credentials,
        Uri peer,
        TimeProvider time,
        CancellationToken ct
    )
    {
        if (credentials.Managers.FirstOrDefault(url => new Uri(url).Host == peer.Host) is not { } manager)
            return false;
        using var connection = dialer.Connect(manager, credentials);
        try
        {
            await using var answer = await TimeoutRunner.RunAsync(
                AdmissionTimeout,
                time,
                token => connection.ListenAsync(ManagerLinkProtocol.AdmissionPath, token),
                ct
            );
            return true;
        }
        catch (Exception ex) when (ex is WorkerConnectionException or TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Runs until it is cancelled, and then removes the filter.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        HashSet<IPAddress>? written = null;
        long? writtenAt = null;
        try
        {
            while (!ct.IsCancellationRequested)
            {
                var added = nodeAddresses.NextAdded;
                var clients = FindClients();
                var isFresh = writtenAt is { } at && node.Time.GetElapsedTime(at) < RewriteInterval;
                if (!isFresh || !HashSet<IPAddress>.CreateSetComparer().Equals(clients, written))
                {
                    // An outdated table would keep a new node out.
                    if (!await TryWriteAsync(clients))
                        await TryWriteAsync(clients: null);
                    (written, writtenAt) = (clients, node.Time.GetTimestamp());
                }

                await added.WaitAsync(Interval, node.Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            await TryWriteAsync(clients: null);
        }
    }

    /// <returns>Null if the port must be open.</returns>
    private HashSet<IPAddress>? FindClients()
    {
        if (etcd.HasLeader)
            _hadLeaderAt = node.Time.GetTimestamp();
        var isInCluster =
            _hadLeaderAt is { } at
            && node.Time.GetElapsedTime(at) < MaxLeaderlessElections * etcd.Membership.Group.ElectionTimeout;

        // The others ping only the managers in this list, so one that joins or has moved cannot learn their addresses.
        var managers = client.Credentials.Managers;
        if (!isInCluster || !managers.Contains(node.Settings.ManagerAddress))
            return null;
        return [.. managers.Select(FindAddress).OfType<IPAddress>(), .. nodeAddresses.ListAddresses()];
    }

    // A manager that advertises a name is known by its pings.
    private static IPAddress? FindAddress(string url) =>
        IPAddress.TryParse(new Uri(url).DnsSafeHost, out var address) ? address : null;

    private async Task<bool> TryWriteAsync(HashSet<IPAddress>? clients)
    {
        var listener = node.Settings.Replication.PeerListen;
        try
        {
            await node.Platform.Network.FilterPortAsync(listener, clients, CancellationToken.None);
            nodeAddresses.SetAdmitted(clients);
            return true;
        }
        catch (NetworkingException ex)
        {
            if (!_hasWarned)
                LogNotFiltered(listener.Port, ex.Message);
            _hasWarned = true;
            return false;
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Cannot limit the replication port {Port} to the nodes. It still needs a manager's certificate; close it to others in your firewall: {Reason}"
    )]
    private partial void LogNotFiltered(int port, string reason);
}
