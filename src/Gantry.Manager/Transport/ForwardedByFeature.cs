using Gantry.Model.Ids;

namespace Gantry.Manager.Transport;

/// <summary>Marks a request that the client has sent to a follower.</summary>
/// <param name="Node">The follower's node, which is <c>self</c> for that client.</param>
internal sealed record ForwardedByFeature(NodeId Node);
