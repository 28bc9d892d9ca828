using Gantry.Model.Managers;

namespace Gantry.Nodes.Replication;

/// <summary>A leader that has answered a follower's ping.</summary>
/// <param name="At">When it last did, as a timestamp of the monotonic clock.</param>
/// <param name="Replaced">Cancelled when another term has begun, or no leader was found for long.</param>
internal sealed record LeaderContact(string Address, ManagerPingResponse Response, long At, CancellationToken Replaced)
{
    /// <summary>Whether it has refused a ping since.</summary>
    public bool HasFailed { get; init; }
}
