namespace Gantry.Model.Api;

/// <summary>A manager, or a node that is becoming one.</summary>
/// <param name="Node">The name of its node.</param>
/// <param name="Role">One of the constants of this type.</param>
/// <param name="IsReachable">Whether the responding manager is in contact with it, and its database works.</param>
/// <param name="Version">Its version of Gantry; null if unknown.</param>
/// <param name="Lag">By how many changes its database is behind the leader's; null if unknown.</param>
/// <param name="DatabaseBytes">The size of its database; null if unknown, and for a single manager.</param>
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

    /// <summary>Says in one or two sentences how many managers a cluster can lose.</summary>
    public static string DescribeTolerance(IReadOnlyList<ManagerItem> managers)
    {
        var voters = managers.Where(m => m.Role is Leader or Follower).ToList();
        var spare = voters.Count(m => m.IsReachable) - ((voters.Count / 2) + 1);
        return (voters.Count, spare) switch
        {
            _ when managers.All(m => m.Role != Leader) =>
                "This manager cannot reach a majority of the managers, so it is read-only. Containers keep running.",
            (1, _) =>
                "The cluster has one manager. To tolerate its loss, promote two nodes: gantry node promote NODE NODE",
            (2, _) =>
                "The cluster has 2 managers and stops accepting changes if either fails. Promote a third node, or demote one.",
            (_, <= 0) => $"The cluster has {voters.Count} managers and stops accepting changes if another one fails.",
            _ => $"The cluster has {voters.Count} managers and tolerates the loss of {spare}.",
        };
    }
}
