using Gantry.Model.Nodes;
using Gantry.Nodes.Settings;
using Gantry.Wire;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Workers;

/// <summary>Gets a machine's credentials for the cluster: from its data folder, or by joining with a token.</summary>
/// <param name="manager">The manager to join; null if the data folder has it.</param>
internal sealed partial class NodeCredentialsProvider(
    WorkerSettings settings,
    Uri? manager,
    EncodedJoinToken? token,
    ManagerDialer dialer,
    TimeProvider time,
    ILogger<NodeCredentialsProvider> log
)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    /// <inheritdoc cref="ClusterJoinClient.Role"/>
    public NodeRole Role { get; init; } = NodeRole.Worker;

    /// <returns>Null if the worker was stopped before it received credentials.</returns>
    public async Task<NodeCredentials?> GetCredentialsAsync(NodeCredentialsStore folder, CancellationToken ct)
    {
        var credentials = ReadStored(folder);
        if (
            credentials is not null
            && (
                token is null
                || (!await IsNewCaAsync(folder, credentials, ct) && !await IsShutOutAsync(folder, credentials, ct))
            )
        )
            return credentials;
        if (token is null || manager is null)
            throw new NodeException(
                NodeFailure.InvalidSettings,
                $"{settings.DataDirectory} contains no node data. To join a cluster, start the worker with --join and --token.",
                "Run 'gantry node token create' on a manager to get the full command."
            );

        while (!ct.IsCancellationRequested)
        {
            try
            {
                return await new ClusterJoinClient(folder, dialer) { Role = Role }.JoinAsync(
                    manager,
                    token,
                    settings.Name,
                    settings.Advertise,
                    ct
                );
            }
            catch (WorkerConnectionException ex) when (ex.IsRefused)
            {
                throw new NodeException(NodeFailure.Other, $"Join rejected: {ex.Message}");
            }
            catch (WorkerConnectionException ex)
            {
                // This happens when a machine boots before its manager.
                LogNotYet(ex.Message);
                await Task.Delay(RetryDelay, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        return null;
    }

    private static NodeCredentials? ReadStored(NodeCredentialsStore folder)
    {
        try
        {
            return folder.Read();
        }
        catch (InvalidDataException ex)
        {
            throw new NodeException(NodeFailure.Other, ex.Message);
        }
    }

    // Either the cluster's CA was replaced while this machine was off, and it joins again with its key, or the token is
    // for another cluster.
    private async Task<bool> IsNewCaAsync(
        NodeCredentialsStore folder,
        NodeCredentials credentials,
        CancellationToken ct
    )
    {
        if (token is null || manager is null || folder.HasKnown(token.Authority))
            return false;
        try
        {
            if (
                await new ClusterJoinClient(folder, dialer).FetchClusterIdAsync(manager, token, ct)
                == credentials.ClusterId
            )
                return true;
        }
        catch (WorkerConnectionException ex) when (!ex.IsRefused)
        {
            // No manager responded, so continue with the known credentials; the session waits for a manager as well.
            return false;
        }
        catch (WorkerConnectionException ex)
        {
            throw new NodeException(NodeFailure.Other, $"Join rejected: {ex.Message}");
        }

        throw new NodeException(
            NodeFailure.Other,
            $"{settings.DataDirectory} belongs to cluster {credentials.ClusterId}, but the token is for another cluster.",
            "If the old cluster has a backup, restore its manager instead (gantry server --restore). Otherwise copy the secrets that you need from the running containers, run 'gantry worker uninstall', which keeps the volumes, and join again. See docs/recovery.md."
        );
    }

    // Unit files keep the token of the first start, so it is used only if the cluster no longer knows the node.
    private async Task<bool> IsShutOutAsync(
        NodeCredentialsStore folder,
        NodeCredentials credentials,
        CancellationToken ct
    )
    {
        foreach (var address in credentials.GetAddresses(manager))
        {
            try
            {
                using var managerClient = new HttpsManagerClient(
                    folder,
                    credentials with
                    {
                        Managers = [address],
                    },
                    dialer,
                    time
                );
                await managerClient.RenewAsync(ct);
                return false;
            }
            catch (WorkerConnectionException ex)
            {
                if (ex.IsRefused)
                    return true;
            }
        }

        return false;
    }

    [LoggerMessage(LogLevel.Warning, "Could not join the cluster, retrying: {Reason}")]
    private partial void LogNotYet(string reason);
}
