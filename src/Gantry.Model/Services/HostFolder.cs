using Gantry.Model.Ids;

namespace Gantry.Model.Services;

/// <summary>A folder on a node's own disk that a slot of a service has mounted writable.</summary>
/// <param name="Path">The source of the mount, with its templates.</param>
/// <param name="NodeName">Names the node after it was removed.</param>
/// <param name="LeftAt">When the slot started on another node; null while this is its current folder.</param>
public sealed record HostFolder(string Path, int Slot, NodeId Node, string NodeName, DateTimeOffset? LeftAt = null)
{
    /// <summary>Whether its slot still uses the same folder of the same node.</summary>
    public bool IsCurrentUseOf(HostFolder other) =>
        LeftAt is null && Node == other.Node && ExpandPath() == other.ExpandPath();

    /// <summary>Returns the path with the number of its slot.</summary>
    public string ExpandPath() =>
        SwarmPlaceholderExpander.Fill(
            Path,
            new Dictionary<string, string> { [SwarmPlaceholderExpander.TaskSlot] = $"{Slot}" }
        );
}

/// <summary>The folder of a removed service. A new service of that name continues with it.</summary>
public sealed record RetainedHostFolder(string Stack, string Service, HostFolder Folder)
{
    public bool WasLeftBy(Service service) => (Stack, Service) == (service.Stack, service.Name);
}
