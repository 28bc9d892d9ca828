using System.Net;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Managers;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Nodes.Replication;

/// <summary>The receiving side of <see cref="LeaderProxy"/>.</summary>
internal static class ForwardedRequest
{
    /// <summary>Whether the request says that a follower has forwarded it. Anybody can say so.</summary>
    public static bool IsClaimed(HttpContext http) =>
        http.Request.Headers.ContainsKey(ManagerLinkProtocol.ForwardedForHeader);

    /// <summary>Replaces the follower's connection with that of its client, for this request.</summary>
    /// <returns>False if the sender is not a manager.</returns>
    public static bool TryUnwrap(HttpContext http, NodeAuthenticator authenticator, Snapshot state)
    {
        if (
            http.Connection.ClientCertificate is not { } certificate
            || authenticator.Authenticate(certificate)
                is not NodeAuthenticationResult.AuthenticatedNode { Node: var node }
            || state.FindMember(node) is null
        )
            return false;

        var origin = $"{http.Request.Headers[ManagerLinkProtocol.ForwardedForHeader]}";
        if (!IPAddress.TryParse(origin, out var client) && origin != "local")
            return false;
        http.Features.Set<IHttpConnectionFeature>(
            new HttpConnectionFeature
            {
                ConnectionId = http.Connection.Id,
                RemoteIpAddress = client,
                LocalIpAddress = client is null ? null : http.Connection.LocalIpAddress,
            }
        );
        http.Features.Set<ITlsConnectionFeature>(new TlsConnectionFeature());
        http.Features.Set(new ForwardedByFeature(node));
        return true;
    }

    /// <summary>Tells a follower or a worker to look for the leader again.</summary>
    public static Task RejectAsync(HttpContext http, string reason)
    {
        http.Response.Headers[ManagerLinkProtocol.NotLeaderHeader] = "true";
        return ProblemResponseMiddleware.WriteAsync(
            http,
            ApiProblemFactory.Create(503, "Not the leader", FailoverProtocol.NoLeader, reason).Problem
        );
    }
}
