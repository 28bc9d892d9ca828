using System.Text;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Nodes.Storage;

/// <summary>
/// Determines the node id of a server's own worker, from its data folder and never from its hostname. A new folder is a
/// new node.
/// </summary>
internal static class LocalNodeIdResolver
{
    /// <exception cref="NodeException">The file is damaged.</exception>
    public static NodeId Resolve(string dataDirectory, Snapshot state, IdGenerator ids)
    {
        var text = Read(dataDirectory);
        if (text is { Length: > 0 })
            return Parse(text, GetPath(dataDirectory));

        // A damaged file system can leave the file empty. The machine is still the same node: with another
        // ID, its volumes would seem to be on a node that is gone.
        var registered = text is null ? null : FindManager(state);
        var id = registered?.Id ?? ids.CreateNodeId();
        Save(dataDirectory, id);
        return id;
    }

    /// <summary>
    /// Returns the node of a restored manager. A machine that the backup does not know takes the place of the old
    /// manager: it may be the same machine with a new disk, whose engine still has the containers and volumes.
    /// </summary>
    public static NodeId SelectForRestore(string dataDirectory, string name, Snapshot backup)
    {
        var known = Find(dataDirectory) is { } id ? backup.Find(id) : null;
        var namesake = backup.FindNode(name) is { IsManager: true } manager ? manager : null;
        return (known ?? namesake ?? FindManager(backup))?.Id ?? IdGenerator.CreateSecure().CreateNodeId();
    }

    /// <returns>Null if the file is missing or damaged.</returns>
    public static NodeId? Find(string dataDirectory) =>
        RandomId.TryParse(Read(dataDirectory) ?? "", out var id) ? new NodeId(id) : null;

    public static void Save(string dataDirectory, NodeId id) =>
        DurableFile.Write(GetPath(dataDirectory), Encoding.ASCII.GetBytes(id.ToString()));

    private static string GetPath(string dataDirectory) => Path.Combine(dataDirectory, "node.id");

    private static string? Read(string dataDirectory) =>
        File.Exists(GetPath(dataDirectory)) ? File.ReadAllText(GetPath(dataDirectory)).Trim('\0', '\n', ' ') : null;

    private static Node? FindManager(Snapshot state) =>
        state.Nodes.Where(n => n is { IsManager: true, KeyHash: null }).MinBy(n => n.CreatedAt);

    private static NodeId Parse(string text, string path)
    {
        try
        {
            return NodeId.Parse(text);
        }
        catch (FormatException ex)
        {
            throw new NodeException(
                NodeFailure.Other,
                $"Cannot read the ID of this node in {path}: {ex.Message}",
                $"Empty the file with 'truncate --size 0 {path}'. The server then restores the ID from its database.",
                ex
            );
        }
    }
}
