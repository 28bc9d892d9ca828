using Gantry.Model.Ids;

namespace Gantry.Model.Importing;

/// <summary>A local volume of an imported service, and the node with the copy that the service used.</summary>
public sealed record ImportedVolume(string Name, NodeId NodeId);
