using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Backup.Recovery;
using Gantry.Host.Files;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Storage;
using Gantry.Store;
using Gantry.Store.Etcd;
using Microsoft.AspNetCore.Http;

namespace Gantry.Nodes.Managers;

/// <summary>
/// <c>gantry cluster recover</c>: makes a backup of this manager's copy of the state, and restores it as a single manager.
/// The new epoch keeps the other managers out, should they return.
/// </summary>
internal sealed class QuorumRecovery(NodeContext node, ManagerHost host, KeyReplicator keys, NodeId id)
{
    private readonly TaskCompletionSource _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string?> _problem = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a user asks for the recovery. The caller stops etcd, and calls <see cref="RunAsync"/>.</summary>
    public Task Requested => _requested.Task;

    public async Task ServeAsync(HttpContext http, IManagerEtcd etcd)
    {
        if (node.Settings.Etcd is not null)
        {
            await RefuseAsync(
                http,
                "The state is in an etcd that you run, so this manager has no copy to recover from. Repair etcd, or restore a backup."
            );
            return;
        }

        if (await HasQuorumAsync(etcd, http.RequestAborted))
        {
            await RefuseAsync(
                http,
                "A majority of the managers is still connected, so a recovery would make a second cluster. Check that this manager can reach the API port of the others, and read their logs."
            );
            return;
        }

        http.Response.StatusCode = StatusCodes.Status204NoContent;
        if (http.Request.Query.TryGetValue("dryRun", out var dryRun) && dryRun != "false")
            return;
        _requested.TrySetResult();
        if (await _problem.Task.WaitAsync(http.RequestAborted) is { } problem)
            await RefuseAsync(
                http,
                $"Cannot recover the cluster from this manager: {problem.TrimEnd('.')}. Try another manager, or restore a backup."
            );
    }

    public async Task RunAsync(CancellationToken ct)
    {
        var scratch = Directory.CreateDirectory(Path.Combine(node.DataDirectory, "recover"));
        try
        {
            // If the restore is interrupted, --restore can complete it with this file.
            var archive = await BackUpAsync(new ManagerFolder(scratch.FullName), ct);
            DurableFile.Write(
                Path.Combine(node.DataDirectory, $"recovered{ClusterArchive.Extension}"),
                archive.Bytes.Span
            );
            node.Restorer.RememberRestore();
            await node.Worker.DisconnectAsync();
            await node.Restorer.RestoreAsync(new RestoreSource(archive), key: null, ct);
            _problem.SetResult(null);
        }
        catch (Exception ex)
            when (ex
                    is StoreOpenException
                        or StoreUnavailableException
                        or BackupException
                        or IOException
                        or NodeException
            )
        {
            _problem.SetResult(ex.Message);
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }

    private async Task<bool> HasQuorumAsync(IManagerEtcd etcd, CancellationToken ct)
    {
        try
        {
            await etcd.Election.ReadAsync(ct).WaitAsync(4 * etcd.ElectionTimeout, node.Time, ct);
            return true;
        }
        catch (Exception ex) when (ex is EtcdRequestException or TimeoutException)
        {
            return false;
        }
    }

    private static Task RefuseAsync(HttpContext http, string reason) =>
        ProblemResponseMiddleware.WriteAsync(http, ApiProblemFactory.CreateRefused(reason).Problem);

    // A member that has restarted serves nothing without a quorum, so a copy of it is made a cluster of its own.
    private async Task<ClusterArchive> BackUpAsync(ManagerFolder folder, CancellationToken ct)
    {
        folder.Create(node.ManagerFolder.ReadMembership());
        node.ManagerFolder.CopyEtcdDataTo(folder);
        await using var etcd = node.StartEtcd(folder, isIsolated: true);
        await etcd.WaitUntilReadyAsync(ct);
        await using var copy = await ReadOnlyCopy.OpenAsync(node, host, etcd, keys, id, TimeSpan.Zero, ct);
        var status = copy.Term.GetService<ServerRuntimeStatus>();
        return await new ClusterArchiveBuilder(
            copy.Term.Store,
            status,
            node.Time,
            host.Keys,
            new RecoveryKeyFile(host.Keys),
            new BlobStore(node.DataDirectory, node.Time)
        )
        {
            IsStoreOutdated = true,
        }.BuildAsync(ct);
    }
}
