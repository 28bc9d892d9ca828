using Gantry.Model.Ids;
using Gantry.Nodes.Platform;
using Gantry.Worker.Docker;
using Gantry.Worker.Session.Https;

namespace Gantry.Nodes.Workers;

/// <summary>What a node remembers outside its data directory, which may be lost or set back. It lasts until the next boot.</summary>
internal static class MachineMemory
{
    /// <param name="root">See <see cref="NodePlatform.Root"/>.</param>
    /// <returns>Null if this user cannot create it.</returns>
    public static string? CreateFolder(string root, string clusterId, EngineAddress engine)
    {
        // Several nodes can share a machine, each with its own engine and network namespace.
        var machine = $"{engine} {new FileInfo(Path.Combine(root, "proc/self/ns/net")).LinkTarget}";
        try
        {
            return Directory
                .CreateDirectory(
                    Path.Combine(root, $"run/gantry/nodes/{clusterId}-{StableHash.ComputeSha256Hex(machine)[..16]}")
                )
                .FullName;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the ID in the names of the mesh interface, the ingress and the folder of secrets. They outlive their worker, so a
    /// node takes over those of an earlier node on its machine, which would keep their ports otherwise.
    /// </summary>
    public static NodeId ResolveFirstId(string? folder, string dataDirectory, NodeId id)
    {
        var (data, machine) = (
            new NodeCredentialsStore(dataDirectory),
            folder is null ? null : new NodeCredentialsStore(folder)
        );
        var own = data.FindFirstId() ?? id;
        if (machine?.FindFirstId() is not { } earlier)
        {
            machine?.SaveFirstId(own);
            return own;
        }

        if (earlier != own)
            data.SaveFirstId(earlier);
        return earlier;
    }
}
