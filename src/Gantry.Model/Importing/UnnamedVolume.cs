using Gantry.Model.Ids;

namespace Gantry.Model.Importing;

/// <summary>An unnamed volume of an imported container, and the volume that gets its files on the same node.</summary>
/// <param name="Name">The 64 hexadecimal digits by which the engine knows it.</param>
/// <param name="Service">The name within the stack.</param>
/// <param name="Path">Where the container mounts it.</param>
/// <param name="Target">The name that Gantry gives the volume of this slot and path.</param>
public sealed record UnnamedVolume(
    NodeId NodeId,
    string Container,
    string Name,
    string Stack,
    string Service,
    string Path,
    string Target
);
