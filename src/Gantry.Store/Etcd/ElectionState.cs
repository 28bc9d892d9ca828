using Gantry.Model.Ids;

namespace Gantry.Store.Etcd;

/// <summary>The keys of <see cref="EtcdElection"/> at one instant.</summary>
/// <param name="Leader">Null before the first election.</param>
/// <param name="Challenge">Identifies the unanswered challenge; 0 if there is none.</param>
internal sealed record ElectionState(long Term, ElectedLeader? Leader, long Challenge);

/// <summary>The manager that leads, or was asked to.</summary>
/// <param name="Address">Its API, <c>https://host:port</c>.</param>
internal sealed record ElectedLeader(NodeId Node, string Address);
