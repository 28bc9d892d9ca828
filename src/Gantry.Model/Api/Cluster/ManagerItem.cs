namespace Gantry.Model.Api;

/// <summary>A manager, or a node that is becoming one.</summary>
/// <param name="Node">The name of its node.</param>
/// <param name="Role">One of the constants of this type.</param>
/// <param name="IsReachable">Whether the responding manager is in contact with it, and its database works.</param>
/// <param name="Version">Its version of Gantry; null if unknown.</param>
/// <param name="Lag">By how many changes its database is behind the leader's; null if unknown.</param>
/// <param name="DatabaseBytes">The size of its database; null if unknown, or if it has no etcd member.</param>
/// <param name="Problem">Null if there is none.</param>
public sealed record ManagerItem(
    string Node,
    string Role,
    bool IsReachable,
    string? Version,
    long? Lag,
    long? DatabaseBytes,
    string? Problem
)
{
    public const string Leader = "leader";
    public const string Follower = "follower";
    public const string Joining = "joining";
    public const string Leaving = "leaving";
    public const string Failed = "failed";
}
