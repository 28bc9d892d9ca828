using Gantry.Model.Ids;

namespace Gantry.Nodes.Workers;

/// <summary>Where a worker has what outlives it on its machine.</summary>
/// <param name="Folder">See <see cref="MachineMemory.CreateFolder"/>.</param>
/// <param name="FirstId">See <see cref="MachineMemory.ResolveFirstId"/>.</param>
internal sealed record MachineResources(string? Folder, NodeId FirstId)
{
    /// <summary>The interface that leads to other nodes.</summary>
    // Several workers may share a machine, and wireguard-go has a socket of that name in one folder for all.
    public static string GetMeshInterfaceName(NodeId node) => $"gantry{node.ToString()[..RandomId.ShownLength]}";

    /// <summary>Takes over those of an earlier node on the machine, if there was one.</summary>
    public static MachineResources Claim(WorkerOptions options)
    {
        var folder = MachineMemory.CreateFolder(options.Platform.Root, options.ClusterId, options.Settings.Engine);
        var firstId = MachineMemory.ResolveFirstId(folder, options.Settings.DataDirectory, options.Identity.Id);
        return new MachineResources(folder, firstId);
    }
}
