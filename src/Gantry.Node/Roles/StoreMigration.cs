using System.Security.Cryptography;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Nodes.Managers;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Storage;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Sqlite;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Roles;

/// <summary>
/// Moves the store from SQLite to etcd at the first promotion, and back when one manager is left. The marker file decides
/// which of the two is the store, so a crash at any point loses nothing. A store in the user's etcd stays there, and only
/// gets the records that several managers need.
/// </summary>
/// <param name="id">This manager's node.</param>
internal sealed partial class StoreMigration(NodeContext node, ManagerHost host, NodeId id)
{
    private readonly ILogger _log = node.Logs.CreateLogger<StoreMigration>();

    /// <summary>Deletes what an interrupted move to etcd, or a completed move to SQLite, has left.</summary>
    /// <exception cref="StoreOpenException">Other managers use the store.</exception>
    public async Task DeleteLeftoversAsync(StateStore store, CancellationToken ct)
    {
        if (store.Current.GetMembers().Any(m => m.Phase == ManagerPhase.Active && m.NodeId != id))
            throw new StoreOpenException(
                $"The store has several managers, but {node.DataDirectory} is from the time when it had one. Join this machine again with an empty data directory."
            );
        if (store.Current.FindMember(id) is { } self)
            await store.UpdateAsync(tx => tx.Remove(self), ct);
        if (!node.ManagerFolder.Exists)
            return;
        foreach (var name in NodeCredentialsStore.Files)
            File.Delete(Path.Combine(node.DataDirectory, name));
        node.ManagerFolder.Delete();
    }

    /// <summary>Ends the term. If the move fails, the promotions fail, and the store stays as it is.</summary>
    public async Task MoveToEtcdAsync(ManagerTerm term, CancellationToken ct)
    {
        var store = term.Store;
        try
        {
            if (node.FindReplicationProblem() is { } problem)
                throw new StoreOpenException(problem);
            var (self, group) = CreateMember(store.Current);
            if (node.Settings.Etcd is { } external)
                await ShareStoreAsync(term, self, group, external, ct);
            else
                await CopyStoreAsync(term, self, group, ct);
        }
        catch (Exception ex) when (ex is StoreOpenException or StoreUnavailableException or IOException)
        {
            LogFailed(ex.Message);
            host.MigrationFailure = ex.Message;
        }
    }

    /// <summary>Gives up the promotions for which the last move was made, if it has failed.</summary>
    public async Task RecordFailureAsync(StateStore store, CancellationToken ct)
    {
        if (host.MigrationFailure is not { } failure)
            return;
        await store.UpdateAsync(
            tx =>
                tx.State.GetMembers()
                    .ForEach(member =>
                        MembershipDecision.Fail(
                            tx,
                            member,
                            $"Manager {node.Settings.Name} cannot share its state: {failure}",
                            node.Time.GetUtcNow()
                        )
                    ),
            ct
        );
        host.MigrationFailure = null;
    }

    /// <summary>Call it when the term has ended.</summary>
    public async Task MoveToSqliteAsync(StateStore store, CancellationToken ct)
    {
        await store.StopWritesAsync();
        var tx = store.Begin();
        if (tx.State.GetMembers().Count > 1)
            return;
        tx.ResetToSingleManager(id);
        foreach (var name in DataDirectoryRestorer.StoreFiles)
            File.Delete(Path.Combine(node.DataDirectory, name));
        var events = await store.ReadEventRowsAsync(after: 0, tx.Base.Revision.Number, int.MaxValue, ct);
        await SqliteBackend.ImportAsync(node.Settings.StorePath, tx.State, events, ct);
        LocalNodeIdResolver.Save(node.DataDirectory, id);
        Failpoint.Hit("sqlite.before-switch");
        DurableFile.Delete(Path.Combine(node.DataDirectory, EtcdStoreMarker.FileName));
        Failpoint.Hit("sqlite.after-switch");
        LogReturned();
    }

    private async Task CopyStoreAsync(ManagerTerm term, ManagerMember self, ManagerGroup group, CancellationToken ct)
    {
        var store = term.Store;
        await using var etcd = node.StartEtcd(node.ManagerFolder, isFounder: true);
        await etcd.WaitUntilReadyAsync(ct);
        await EndTermAsync(term);
        await store.StopWritesAsync();

        // The transaction is never committed to SQLite: only the copy in etcd gets these records.
        var tx = store.Begin();
        AddReplicationRecords(tx, self, group);
        await node.StoreOpener.CopyToEtcdAsync(
            store,
            tx.State,
            etcd.Settings with
            {
                Timeout = TimeSpan.FromMinutes(1),
            },
            ct
        );
        SwitchToReplication(tx.State, etcd.Settings);
    }

    private async Task ShareStoreAsync(
        ManagerTerm term,
        ManagerMember self,
        ManagerGroup group,
        EtcdSettings etcd,
        CancellationToken ct
    )
    {
        var store = term.Store;
        await EndTermAsync(term);
        var tx = store.Begin();
        AddReplicationRecords(tx, self, group);
        await store.CommitAsync(tx, ct);
        SwitchToReplication(store.Current, etcd);
    }

    // From here on, requests wait.
    private async Task EndTermAsync(ManagerTerm term)
    {
        await node.Worker.DisconnectAsync();
        await term.DisposeAsync();
    }

    private void SwitchToReplication(Snapshot state, EtcdSettings etcd) =>
        node.StoreOpener.SwitchToEtcd(EtcdStoreMarker.FromSnapshot(state) with { IsReplicated = true }, etcd);

    private (ManagerMember Self, ManagerGroup Group) CreateMember(Snapshot state)
    {
        var settings = node.Settings;
        var self = ManagerMember.CreateJoining(id, IdGenerator.CreateSecure(), state.Settings.CreatedAt) with
        {
            Phase = ManagerPhase.Active,
            Address = settings.ManagerAddress,
            PeerUrl = settings.PeerUrl,
        };
        var group = new ManagerGroup(
            EtcdLaunch.ExportWithKey(ClusterCaKeys.Create(node.Time.GetUtcNow()).Issuing),
            RandomNumberGenerator.GetBytes(DataKeyCipher.KeyLength),
            settings.Replication.ElectionTimeout,
            new InheritedAcmeSettings($"{settings.Acme.Directory}", settings.Acme.Email, settings.Acme.Roots)
        )
        {
            HasExternalEtcd = settings.Etcd is not null,
        };
        node.ManagerFolder.Create(
            new ManagerMembership(self.Id, settings.PeerUrl, $"{self.Id}={settings.PeerUrl}", group)
        );
        return (self, group);
    }

    private void AddReplicationRecords(Transaction tx, ManagerMember self, ManagerGroup group)
    {
        var (settings, credentials) = (tx.State.Settings, node.Worker.CredentialsStore);
        var own = tx.State.Find(id)
            ?? throw new InvalidOperationException("The manager's own node is not in the store.");
        credentials.Save(
            host.IssueCredentials(
                id,
                own.Name,
                $"{settings.ClusterId}",
                [node.Settings.ManagerAddress],
                settings.NodeCertificateLife
            )
        );
        tx.Put(
            own with
            {
                KeyHash = NodeCertificateIssuer.ComputeKeyHash(credentials.CreateSigningRequest()),
                Authority = host.Authority.Fingerprint,
            }
        );
        tx.Put(self);

        SharedOptions.Read(host.Keys, group: null).WithOwn(node.Settings, id).Save(host.Keys);
        var keys = new KeyReplicator(node.ManagerFolder, group, host.Keys).Export();
        node.ManagerFolder.SaveKeys(keys);
        tx.Put(keys);
    }

    [LoggerMessage(LogLevel.Error, "Could not move the store to etcd; this stays the only manager: {Reason}")]
    private partial void LogFailed(string reason);

    [LoggerMessage(LogLevel.Information, "This is the only manager, so the store is in SQLite again")]
    private partial void LogReturned();
}
