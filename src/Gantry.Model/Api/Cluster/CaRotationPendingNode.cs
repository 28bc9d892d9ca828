using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Model.Api;

/// <summary>A node that does not use a certificate of the new CA yet.</summary>
public sealed record CaRotationPendingNode(NodeId Id, string Name, NodeState State);
