using Gantry.Nodes.Platform;
using Gantry.Worker.Docker;

namespace Gantry.Nodes.Workers;

/// <summary>What a node remembers outside its data directory, which may be lost or set back. It lasts until the next boot.</summary>
internal static class MachineMemory
{
    /// <returns>Null if this user cannot create it.</returns>
    public static string? CreateFolder(NodePlatform platform, string clusterId, EngineAddress engine)
    {
        // Several nodes can share a machine, each with its own engine and network namespace.
        var machine = $"{engine} {new FileInfo(platform.GetPath("/proc/self/ns/net")).LinkTarget}";
        try
        {
            return Directory
                .CreateDirectory(
                    platform.GetPath($"/run/gantry/nodes/{clusterId}-{StableHash.ComputeSha256Hex(machine)[..16]}")
                )
                .FullName;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
