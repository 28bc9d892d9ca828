namespace Gantry.Model.Managers;

/// <summary>The response to a <see cref="ManagerJoinRequest"/>.</summary>
/// <param name="IsPromoted">False if the node is to stay a worker.</param>
/// <param name="Membership">Null, like <paramref name="Keys"/>, while the node has to wait.</param>
public sealed record ManagerJoinResponse(
    bool IsPromoted,
    long Epoch,
    ManagerMembership? Membership = null,
    SharedKeyFiles? Keys = null
);
