namespace Gantry.Model.Managers;

/// <summary>The leader's response to a <see cref="ManagerPing"/>.</summary>
/// <param name="IsMember">False if the sender is no longer a manager.</param>
/// <param name="Etcd">The state of the leader's etcd member.</param>
/// <param name="Managers">The addresses of all managers.</param>
/// <param name="UnlockKey">See <see cref="ManagerPing.UnlockKey"/>.</param>
public sealed record ManagerPingResponse(
    long Epoch,
    long Term,
    bool IsMember,
    EtcdMemberStatus Etcd,
    IReadOnlyList<string> Managers,
    byte[]? UnlockKey = null
);
