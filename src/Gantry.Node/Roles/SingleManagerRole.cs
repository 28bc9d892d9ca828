using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Managers;
using Gantry.Nodes.Managers;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Sqlite;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Roles;

/// <summary>Runs the only manager of a cluster, until another node is ready to become one.</summary>
internal sealed partial class SingleManagerRole(NodeContext node, ManagerHost host)
{
    private readonly ServerSettings _settings = node.Settings;

    public async Task RunAsync(CancellationToken ct)
    {
        await node.Worker.DisconnectAsync();
        await using var store = await OpenStoreAsync(ct);

        // SQLite holds this lock itself. It keeps a second server, and a restore, out of the data directory.
        using var directoryLock = _settings.Etcd is null ? null : DatabaseFile.Acquire(_settings.StorePath);
        var id = LocalNodeIdResolver.Resolve(node.DataDirectory, store.Current, node.Platform.Ids);
        var migration = new StoreMigration(node, host, id);
        await migration.DeleteLeftoversAsync(store, ct);

        await using var term = new ManagerTerm(node, host, store, id, new LocalManager { Quorum = new NoQuorum() });
        SaveToken(term.Token);
        await CreateAdministratorAsync(term, ct);
        await term.GetService<NodeRecordUpdater>().AdmitOwnAsync(id, _settings.Name, _settings.Advertise, ct);
        if (!_settings.HasWorker)
            await store.UpdateAsync(tx => tx.Put(tx.State.Find(id)!.WithoutWorker()), ct);
        await migration.RecordFailureAsync(store, ct);
        await term.StartAsync(ct);
        await host.ListenAsync(ct);
        await node.Worker.ConnectInProcessAsync(term.CreateInProcessClient(), id, store.Current.Settings.ClusterId, ct);

        var promotion = store.WaitUntilAsync(
            state =>
                !state.Settings.IsRestoring
                && state.GetMembers().Any(m => m is { Phase: ManagerPhase.Joining, PeerUrl: not null }),
            ct
        );
        if (await Task.WhenAny(promotion, store.Lost) != promotion)
            throw new NodeException(NodeFailure.StoreRefused, await store.Lost);
        await promotion;
        await migration.MoveToEtcdAsync(term, ct);
    }

    private async Task<StateStore> OpenStoreAsync(CancellationToken ct)
    {
        var restorer = node.Restorer;
        if (!StoreOpener.HasStore(node.DataDirectory) && node.ManagerFolder.Exists)
            throw new StoreOpenException(
                $"{node.DataDirectory} belongs to one of several managers, but {EtcdStoreMarker.FileName} is missing. Copy that file from another manager, or restore a backup."
            );
        if (!StoreOpener.HasStore(_settings.DataDirectory) && await restorer.FindRestoreHintAsync(ct) is { } hint)
            throw new NodeException(
                NodeFailure.StoreRefused,
                $"The database '{_settings.StorePath}' is missing, but it has backups. To start an empty cluster, move the folder 'backups' away too.",
                hint
            );
        try
        {
            return await node.StoreOpener.OpenAsync(host.Keys, ct);
        }
        catch (StoreUnavailableException ex)
        {
            throw new NodeException(NodeFailure.Other, ex.Message, cause: ex);
        }
        catch (StoreOpenException ex)
        {
            throw new NodeException(
                NodeFailure.StoreRefused,
                ex.Message,
                ex.IsInUse ? null : await restorer.FindRestoreHintAsync(ct)
            );
        }
    }

    private async Task CreateAdministratorAsync(ManagerTerm term, CancellationToken ct)
    {
        if (_settings.Administrator.Token is { } token && !term.Token.Matches(token))
            LogOtherToken(node.Logs.CreateLogger<SingleManagerRole>());
        if (
            _settings.Administrator is not { User: { } user, Password: { } password }
            || term.Store.Current.HasFirstUser()
        )
            return;
        try
        {
            await term.GetService<UserOperations>().CreateFirstAsync(password, new Actor(user), ct);
        }
        catch (ApiProblemException ex)
        {
            throw new NodeException(NodeFailure.InvalidSettings, $"Cannot create --admin-user: {ex.Message}");
        }
    }

    private void SaveToken(AdminToken token)
    {
        if (token.UnsavedToken is not { } created)
            return;
        node.Platform.Process.SaveAdminToken(created, host.Authority.CertificatePem);
        token.Save();
    }

    [LoggerMessage(
        LogLevel.Warning,
        "The configured admin token is not used, because the cluster already has one. Create further tokens with 'gantry token create'"
    )]
    private static partial void LogOtherToken(ILogger log);
}
