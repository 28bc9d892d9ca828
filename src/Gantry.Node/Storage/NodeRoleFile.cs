using Gantry.Host.Files;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Nodes.Storage;

/// <summary>
/// The role that a promotion or demotion has given a node. It overrides the command that the node is started with, so
/// that unit files need no change.
/// </summary>
internal sealed class NodeRoleFile(string dataDirectory)
{
    private readonly string _path = Path.Combine(dataDirectory, "role");

    /// <returns>Null if the role has never changed.</returns>
    /// <exception cref="StoreOpenException">The file is damaged.</exception>
    public NodeRole? Read() =>
        (File.Exists(_path) ? File.ReadAllText(_path).Trim() : null) switch
        {
            null => null,
            "manager" => NodeRole.Manager,
            "worker" => NodeRole.Worker,
            _ => throw new StoreOpenException(
                $"{_path} must contain 'manager' or 'worker'. 'gantry node ls' shows the role of this node."
            ),
        };

    public void Write(NodeRole role) =>
        DurableFile.Write(_path, role == NodeRole.Manager ? "manager\n"u8 : "worker\n"u8);

    /// <summary>A demoted node on which a backup is restored is a manager again.</summary>
    public void RecordRestore()
    {
        if (File.Exists(_path))
            Write(NodeRole.Manager);
    }
}
