namespace Gantry.Model.Managers;

/// <summary>The state of the etcd member on one manager.</summary>
/// <param name="Id">etcd's own ID of the member; 0 if it does not respond.</param>
/// <param name="IsLeader">Whether it leads etcd. That is usually, but not always, on the leading manager.</param>
/// <param name="AppliedIndex">How far it has applied etcd's log.</param>
/// <param name="Problem">Null if it is healthy.</param>
public sealed record EtcdMemberStatus(
    ulong Id = 0,
    bool IsLeader = false,
    long AppliedIndex = 0,
    long DatabaseBytes = 0,
    string? Problem = null
)
{
    /// <summary>The <see cref="Id"/> of a manager that reaches an etcd which the user runs.</summary>
    public const ulong ExternalId = 1;
}
