using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Model.Threading;
using Gantry.Nodes.Managers;
using Gantry.Nodes.Replication;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Roles;

/// <summary>Runs one of several managers, until it is demoted, is the last one, or is asked to recover the cluster.</summary>
internal sealed partial class ReplicatedManagerRole(NodeContext node, ManagerHost host, EtcdStoreMarker marker)
{
    private static readonly Backoff DiskBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly ILogger _log = node.Logs.CreateLogger<ReplicatedManagerRole>();

    public async Task RunAsync(CancellationToken ct)
    {
        await node.Worker.LockDirectoryAsync(ct);
        var membership = node.ManagerFolder.ReadMembership();
        ThrowIfOtherEtcd(membership.Group);
        if (node.RoleFile.Read() is null)
            node.RoleFile.Write(NodeRole.Manager);
        node.StoreOpener.SetDatabaseAside(marker);
        var keys = new KeyReplicator(node.ManagerFolder, membership.Group, host.Keys);
        keys.Load();
        var client = node.Worker.Remote
            ?? await node.Worker.ConnectOverHttpsAsync(
                node.Worker.CredentialsStore.Read()
                    ?? throw new StoreOpenException(
                        $"The identity of this node is missing from {node.DataDirectory}. Demote the node, and join the machine with an empty data directory."
                    ),
                ct
            );

        var recovery = new QuorumRecovery(node, host, keys, client.Credentials.Id);
        long? dismissedInEpoch;
        await using (var etcd = ConnectToEtcd(client))
        {
            using var tracker = new LeaderTracker(
                client,
                etcd,
                host.Keys,
                node.Settings.ManagerAddress,
                marker.Epoch,
                node.Time
            )
            {
                Version = node.Version,
                IsOnTrial = node.Platform.Process.IsOnTrial,
                PeerUrl = node.Settings.PeerUrl,
                Options = SharedOptions.Describe(node.Settings),
                GetDiskShare = node.GetDiskShare,
            };
            await RunMemberAsync(new ManagerReplica(etcd, tracker, keys, client), recovery, ct);
            dismissedInEpoch = tracker.Dismissed.IsCompleted ? await tracker.Dismissed : null;
        }

        if (dismissedInEpoch is { } epoch)
            await RetireAsync(wasRestored: epoch > marker.Epoch, ct);
        else if (recovery.Requested.IsCompleted)
            await recovery.RunAsync(ct);
    }

    private void ThrowIfOtherEtcd(ManagerGroup group)
    {
        if (group.HasExternalEtcd != (node.Settings.Etcd is not null))
            throw new StoreOpenException(
                group.HasExternalEtcd
                    ? "The managers of this cluster share an etcd that you run. Start this node with --etcd-endpoints."
                    : "This node is one of several managers, which run etcd themselves. Remove --etcd-endpoints."
            );
    }

    private IManagerEtcd ConnectToEtcd(HttpsManagerClient client) =>
        node.Settings.Etcd is { } external
            ? new ExternalEtcd(external, node.ManagerFolder, marker, client.Credentials.Id, host.Keys, node.Time)
            : node.StartEtcd(node.ManagerFolder, client: client);

    private async Task RunMemberAsync(ManagerReplica replica, QuorumRecovery recovery, CancellationToken ct)
    {
        await using var follower = new FollowerApi(node, host, replica, recovery);
        host.Router.Follower = follower;
        await host.ListenAsync(ct);

        // The cluster may have been recovered without this manager, which must then not help to elect a second leader.
        using var following = new CancellationTokenSource();
        await replica.Tracker.ScanAsync(following.Token);
        var background = Task.WhenAll(
            replica.Tracker.RunAsync(following.Token),
            new FollowerLoop(node, host, replica).RunAsync(following.Token),
            replica.Etcd is EtcdSupervisor member
                ? new PeerPortFilter(node, member, replica.Client, host.NodeAddresses).RunAsync(following.Token)
                : Task.CompletedTask,
            new BlobReplicator(
                host.Blobs,
                replica.Tracker,
                replica.Client,
                node.Time,
                node.Logs.CreateLogger<BlobReplicator>()
            ).RunAsync(following.Token)
        );
        using var candidacy = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var leading = replica.Tracker.Dismissed.IsCompleted
            ? Task.CompletedTask
            : new LeadershipRunner(node, host, replica).RunAsync(candidacy.Token);
        await Task.WhenAny(leading, replica.Tracker.Dismissed, recovery.Requested);
        await candidacy.CancelAsync();
        await leading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        if (ct.IsCancellationRequested)
        {
            // A follower repeats a request that was refused, but not one whose connection was closed under it.
            await replica.Tracker.WaitUntilForgottenAsync();

            // Requests that are on their way through this manager still reach the leader.
            await host.Listeners.StopAsync();
        }

        host.Router.Follower = null;
        await following.CancelAsync();
        await background.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RetireAsync(bool wasRestored, CancellationToken ct)
    {
        // A manager is often demoted because its disk is full or read-only. Its worker keeps running meanwhile.
        for (var retries = 0; !TrySaveDemotion(); retries++)
            await Task.Delay(DiskBackoff.GetDelay(retries), node.Time, ct);

        // The restored cluster may lack changes that this manager has.
        if (wasRestored && node.Settings.Etcd is null)
        {
            var kept = Path.Combine(
                node.DataDirectory,
                $"before-restore-{node.ManagerFolder.ReadMembership().MemberId}"
            );
            node.ManagerFolder.MoveInto(kept);
            LogReplaced(kept);
        }

        LogDemoted();
    }

    private bool TrySaveDemotion()
    {
        try
        {
            node.RoleFile.Write(NodeRole.Worker);
            return true;
        }
        catch (IOException ex)
        {
            LogDemotionNotSaved(ex.Message);
            return false;
        }
    }

    [LoggerMessage(
        LogLevel.Error,
        "This node was demoted, but keeps the files of a manager until it can write: {Reason}"
    )]
    private partial void LogDemotionNotSaved(string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "The cluster was recovered or restored without this manager. Its copy of the state is kept in {Folder}"
    )]
    private partial void LogReplaced(string folder);

    [LoggerMessage(LogLevel.Information, "This node is no longer a manager, and continues as a worker")]
    private partial void LogDemoted();
}
