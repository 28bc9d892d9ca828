using Gantry.Model.Nodes;

namespace Gantry.Model.NodeOperations;

/// <summary>The node as it was before its reboot.</summary>
public sealed record RebootProgress(string BootId, NodeAvailability Availability);
