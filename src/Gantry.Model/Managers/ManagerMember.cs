using Gantry.Model.Ids;

namespace Gantry.Model.Managers;

/// <summary>A node that is, or is to become, one of several managers. A single manager has no such record.</summary>
/// <param name="Id">Random for each promotion, so that data from an earlier one is never reused. Its name in etcd.</param>
public sealed record ManagerMember(NodeId NodeId, string Id, ManagerPhase Phase, DateTimeOffset RequestedAt)
{
    public const int MaxCount = 7;

    /// <summary>Its API, <c>https://host:port</c>. Null until the node has reported that it is prepared.</summary>
    public string? Address { get; init; }

    /// <summary>Where other etcd members reach it. Set together with <see cref="Address"/>.</summary>
    public string? PeerUrl { get; init; }

    /// <summary>Why the promotion has failed, or what a promotion or demotion is waiting for.</summary>
    public string? Problem { get; init; }

    /// <summary>The term whose leader was asked to hand over to this manager; 0 if none was.</summary>
    public long SuccessorOfTerm { get; init; }

    public static ManagerMember CreateJoining(NodeId node, IdGenerator ids, DateTimeOffset now) =>
        new(node, $"{ids.CreateNodeId()}", ManagerPhase.Joining, now);
}
