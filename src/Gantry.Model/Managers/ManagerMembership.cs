namespace Gantry.Model.Managers;

/// <summary>What a manager needs to start its etcd member.</summary>
/// <param name="MemberId">The <see cref="ManagerMember.Id"/>.</param>
/// <param name="InitialCluster">All members at the time of the promotion: <c>name=url</c>, separated by commas.</param>
public sealed record ManagerMembership(string MemberId, string PeerUrl, string InitialCluster, ManagerGroup Group);
