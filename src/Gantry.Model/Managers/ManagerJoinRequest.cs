namespace Gantry.Model.Managers;

/// <summary>Sent by a promoted node, repeatedly, until the leader has added it to etcd.</summary>
/// <param name="Problem">Why the node cannot become a manager; null if it is prepared.</param>
public sealed record ManagerJoinRequest(
    string Address,
    string PeerUrl,
    string? Problem = null,
    bool HasNoWorker = false,
    bool HasExternalEtcd = false
)
{
    /// <inheritdoc cref="ManagerPing.Options"/>
    public IReadOnlyDictionary<string, string>? Options { get; init; }
}
