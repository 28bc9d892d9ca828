using Gantry.Model.Managers;
using Gantry.Nodes.Managers;
using Gantry.Store.Etcd;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Roles;

/// <summary>Keeps a manager ready to take over: its keys, its certificate, and the addresses of the others.</summary>
internal sealed partial class FollowerLoop(NodeContext node, ManagerHost host, ManagerReplica replica)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The next regular renewal gets the lifetime that is set for the cluster.</summary>
    private static readonly TimeSpan CertificateLifetime = TimeSpan.FromHours(1);

    public async Task RunAsync(CancellationToken ct)
    {
        await using var copy = new EtcdBackend(replica.Etcd.Settings with { IsReadOnly = true }, node.Time);
        while (true)
        {
            try
            {
                await UpdateAsync(copy, ct);
            }
            catch (EtcdRequestException)
            {
                // The supervisor reports why the member does not respond.
            }
            catch (Exception ex) when (!ct.IsCancellationRequested)
            {
                // Loop boundary: usually a full disk.
                LogFailed(node.Logs.CreateLogger<FollowerLoop>(), ex.Message);
            }

            await Task.Delay(Interval, node.Time, ct);
        }
    }

    private async Task UpdateAsync(EtcdBackend copy, CancellationToken ct)
    {
        UpdateCredentials();

        // An etcd that the user runs may hold the keys of a restored cluster by now.
        if (replica.Etcd.Status.Id == 0)
            return;
        if (
            await copy.FindByNameAsync<SharedKeyFiles>(SharedKeyFiles.Name, ct) is { } keys
            && !replica.Tracker.IsLeading
            && replica.Keys.Apply(keys)
        )
            host.Authority.Reload();

        // Saves each commit a round trip, and lets the election of etcd decide that of the managers.
        if (
            replica.Etcd is { Status.IsLeader: true, Admin: { } admin }
            && replica.Tracker.Leader is { Response.Etcd.Id: not 0 and var leader }
        )
            await admin.MoveLeaderAsync(leader, ct);
    }

    // A manager that has missed a renewal or a rotation of the CA could not reach the leader to ask for a certificate.
    private void UpdateCredentials()
    {
        var (known, authority) = (replica.Client.Credentials, host.Authority.Fingerprint);
        var isSameCa = known.Fingerprints.StartsWith(authority, StringComparison.Ordinal);

        // The node has already moved on from the CA in the key folder.
        if (!isSameCa && node.Worker.CredentialsStore.HasKnown(authority))
            return;

        // A worker learns the addresses in its session.
        var managers = node.Settings.HasWorker
            ? known.Managers
            : host.Router.Term?.ListManagers() ?? replica.Tracker.Leader?.Response.Managers ?? known.Managers;
        if (
            !isSameCa
            || !known.IsOfNewest
            || !known.IsValidAt(node.Time.GetUtcNow())
            || !managers.SequenceEqual(known.Managers)
        )
            replica.Client.ReplaceCredentials(
                host.IssueCredentials(known.Id, known.Name, known.ClusterId, managers, CertificateLifetime)
            );
    }

    [LoggerMessage(LogLevel.Error, "Could not update the keys of this manager, retrying: {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);
}
