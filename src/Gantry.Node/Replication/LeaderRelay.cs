using System.Net.Sockets;
using Gantry.Http;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Transport;
using Gantry.Worker.Session.Https;
using Microsoft.AspNetCore.Http;

namespace Gantry.Nodes.Replication;

/// <summary>
/// Connects a node with a leader that it cannot reach itself. The node runs TLS inside the stream, so the leader
/// authenticates it as usual, and the follower vouches for nothing.
/// </summary>
internal static class LeaderRelay
{
    /// <summary>Returns when either side closes its connection, or the leader's term ends.</summary>
    public static async Task ServeAsync(HttpContext http, LeaderContact leader, HttpsManagerClient node)
    {
        // Others could use it to hide their address from the limits on logins.
        if (http.Connection.ClientCertificate is not { } certificate || !node.Credentials.IsFromCluster(certificate))
        {
            await ProblemResponseMiddleware.WriteAsync(
                http,
                ApiProblemFactory.CreateForbidden("Only the nodes of this cluster can use the relay.").Problem
            );
            return;
        }

        ConnectionBudget.Exempt(http);
        using var relay = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, leader.Replaced);
        try
        {
            var stream = await node.Dialer.DialAsync(new Uri(leader.Address), relay.Token);
            await WorkerApiRoutes.JoinStreamAsync(http, stream, relay.Token);
        }
        catch (Exception ex)
            when (ex is IOException or SocketException or TimeoutException or OperationCanceledException)
        {
            // The node looks for the leader again.
            http.Abort();
        }
    }
}
