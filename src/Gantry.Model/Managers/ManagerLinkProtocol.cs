namespace Gantry.Model.Managers;

/// <summary>Paths and headers between the nodes of a cluster with several managers.</summary>
public static class ManagerLinkProtocol
{
    /// <summary>Returns the leader's address; an empty text if the request has reached the leader directly.</summary>
    public const string LeaderPath = "/v1/link/leader";

    /// <summary>On a follower: a stream that it connects to the leader's API port, for a node that cannot reach that itself.</summary>
    public const string RelayPath = "/v1/link/relay";

    /// <summary>Any manager answers a node here, once its replication port admits that node's address.</summary>
    public const string AdmissionPath = "/v1/link/admission";

    /// <summary>Marks a request that a follower forwards: the client's IP address, or <c>local</c> for its socket.</summary>
    public const string ForwardedForHeader = "Gantry-Forwarded-For";

    /// <summary>
    /// On a forwarded request for the server's status: the checks of the follower's machine as a query string, from name to problem.
    /// </summary>
    public const string FollowerChecksHeader = "Gantry-Follower-Checks";

    /// <summary>Marks a response of status 503: the request is for the leader, and was not processed.</summary>
    public const string NotLeaderHeader = "Gantry-Not-Leader";

    /// <summary>Marks a response of status 403: a user has removed or replaced the node.</summary>
    public const string RevokedHeader = "Gantry-Node-Revoked";

    /// <summary>Marks a response of status 403: another machine uses the key of the node.</summary>
    public const string CloneHeader = "Gantry-Node-Clone";

    /// <summary>The stack that needs a registry login. A leader that is not upgraded yet would refuse a query parameter.</summary>
    public const string StackHeader = "Gantry-Stack";
}
