using System.Net;
using System.Runtime.InteropServices;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Manager.Crypto;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Nodes.Http;
using Gantry.Nodes.Managers;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Workers;
using Gantry.Store.Etcd;
using Gantry.Wire;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Roles;

/// <summary>Runs a node as a worker, until it is promoted and has what a manager needs.</summary>
/// <param name="joinAs">The role of the join token, if the node has not joined yet.</param>
internal sealed partial class WorkerRole(NodeContext node, NodeRole joinAs)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly ServerSettings _settings = node.Settings;
    private readonly ILogger _log = node.Logs.CreateLogger<WorkerRole>();

    public async Task RunAsync(CancellationToken ct)
    {
        await node.Worker.LockDirectoryAsync(ct);
        DeleteManagerFiles();
        var client = node.Worker.Remote ?? await ConnectAsync(ct);
        while (true)
        {
            await Task.Delay(2 * PollInterval, node.Time, ct);

            // Without a worker, the node has no session that would tell it.
            if (_settings.HasWorker)
                await node.Worker.WaitForPromotionAsync(ct);
            try
            {
                if (await TryBecomeManagerAsync(client, ct))
                    return;
            }
            catch (Exception ex) when (ex is WorkerConnectionException or IOException or HttpRequestException)
            {
                LogNotYet(ex.Message);
            }
        }
    }

    // Completes a demotion. The marker goes last, so that a crash leaves no key behind.
    private void DeleteManagerFiles()
    {
        if (EtcdStoreMarker.Read(node.DataDirectory) is not { IsReplicated: true })
            return;
        node.Restorer.RememberRestore();
        node.ManagerFolder.Delete();
        Directory.Delete(EncryptionKeyStore.FromDataDirectory(node.DataDirectory).Path, recursive: true);
        DurableFile.Delete(Path.Combine(node.DataDirectory, EtcdStoreMarker.FileName));
    }

    private async Task<HttpsManagerClient> ConnectAsync(CancellationToken ct)
    {
        var provider = new NodeCredentialsProvider(
            _settings.Worker,
            _settings.Join,
            _settings.JoinToken,
            node.Platform.Transport.Dialer,
            node.Time,
            node.Logs.CreateLogger<NodeCredentialsProvider>()
        )
        {
            Role = joinAs,
        };
        var credentials = await provider.GetCredentialsAsync(node.Worker.CredentialsStore, ct)
            ?? throw new OperationCanceledException(ct);

        // Started again without --join, the server must not found a cluster.
        if (joinAs == NodeRole.Manager)
            node.RoleFile.Write(NodeRole.Worker);
        var client = await node.Worker.ConnectOverHttpsAsync(credentials, ct);
        LogReady(credentials.Name, credentials.Id, string.Join(", ", credentials.Managers));
        await node.CompleteStartAsync();
        return client;
    }

    private async Task<bool> TryBecomeManagerAsync(HttpsManagerClient client, CancellationToken ct)
    {
        using var leader = await client.ConnectToLeaderAsync(ct);
        var path = $"/v1/link/{client.Credentials.Id}/manager";
        var problem = FindOccupiedAddress()
            ?? (
                _settings.Etcd is { } external
                    ? await ExternalEtcd.FindProblemAsync(external, client.Credentials.ClusterId, node.Time, ct)
                    : await DownloadEtcdAsync(leader, path, ct) ?? node.FindReplicationProblem()
            );
        var request = new ManagerJoinRequest(
            _settings.ManagerAddress,
            _settings.PeerUrl,
            problem,
            !_settings.HasWorker,
            HasExternalEtcd: _settings.Etcd is not null
        )
        {
            Options = SharedOptions.Describe(_settings),
        };
        while (
            await leader.CallAsync<ManagerJoinRequest, ManagerJoinResponse>(
                HttpMethod.Post,
                $"{path}/join",
                request,
                ct
            )
                is { IsPromoted: true } response
        )
        {
            if (response is { Membership: { } membership, Keys: { } keys })
            {
                Install(
                    membership,
                    keys,
                    new EtcdStoreMarker(
                        client.Credentials.ClusterId,
                        response.Epoch,
                        BackupChecksum: null,
                        IsReplicated: true
                    )
                );
                return true;
            }

            await Task.Delay(PollInterval, node.Time, ct);
        }

        return false;
    }

    private void Install(ManagerMembership membership, SharedKeyFiles keys, EtcdStoreMarker marker)
    {
        // This machine may once have been the manager of a cluster, whose database and backups need these keys.
        var keyFolder = EncryptionKeyStore.FromDataDirectory(node.DataDirectory);
        if (keyFolder.ReadAll().Count > 0)
            Directory.Move(keyFolder.Path, $"{keyFolder.Path}-before-{membership.MemberId}");
        node.ManagerFolder.Create(membership);
        node.ManagerFolder.SaveKeys(keys);
        Failpoint.Hit("promotion.before-marker");
        marker.Write(node.DataDirectory);
        Failpoint.Hit("promotion.after-marker");
        node.RoleFile.Write(NodeRole.Manager);
        LogPromoted();
    }

    private string? FindOccupiedAddress()
    {
        List<(string Option, IPEndPoint Address)> listeners =
        [
            ("--api-listen", _settings.ApiListen),
            ("--telemetry-listen", _settings.TelemetryListen),
        ];
        if (_settings.Etcd is null)
            listeners.Add(("--peer-listen", _settings.Replication.PeerListen));
        try
        {
            ControlSocket.Prepare(_settings.SocketPath);
        }
        catch (NodeException ex)
        {
            return $"{ex.Message} Start its worker with another --socket.";
        }

        return listeners
            .Where(listener => !node.Platform.Transport.IsFree(listener.Address))
            .Select(listener =>
                $"It cannot listen on {listener.Address}. Free the port, or start its worker with another {listener.Option}."
            )
            .FirstOrDefault();
    }

    /// <returns>Why the leader has not sent etcd; null if it has, or if that was not necessary.</returns>
    private async Task<string?> DownloadEtcdAsync(ManagerConnection leader, string path, CancellationToken ct)
    {
        if (_settings.Replication.EtcdBinary is not null || node.FindEtcd() is not null)
            return null;
        try
        {
            await using var download = await leader.ListenAsync(
                $"{path}/etcd/{RuntimeInformation.ProcessArchitecture}",
                ct
            );
            using var bytes = new MemoryStream();
            await download.CopyToAsync(bytes, ct);
            var file = EtcdBinary.GetDownloadPath(node.DataDirectory);
            DurableFile.Write(file, bytes.ToArray());
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            return null;
        }
        catch (WorkerConnectionException ex) when (ex.IsRefused)
        {
            return ex.Message;
        }
    }

    [LoggerMessage(LogLevel.Information, "Node {Node} ({Id}) is a worker of {Managers}")]
    private partial void LogReady(string node, NodeId id, string managers);

    [LoggerMessage(LogLevel.Information, "This node was promoted, and starts its manager")]
    private partial void LogPromoted();

    [LoggerMessage(LogLevel.Warning, "Could not join the managers, retrying: {Reason}")]
    private partial void LogNotYet(string reason);
}
