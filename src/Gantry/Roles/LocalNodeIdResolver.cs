using System.Text;
using Gantry.Cli.Output;
using Gantry.Manager.State;
using Gantry.Model.Files;
using Gantry.Model.Ids;

namespace Gantry.Roles;

/// <summary>
/// Determines the node id of a server's own worker, from its data folder and never from its hostname. A new folder is a
/// new node.
/// </summary>
internal static class LocalNodeIdResolver
{
    /// <exception cref="CliException">The file is damaged.</exception>
    public static NodeId Resolve(string dataDirectory, Snapshot state)
    {
        var path = Path.Combine(dataDirectory, "node.id");
        var text = File.Exists(path) ? File.ReadAllText(path).Trim('\0', '\n', ' ') : null;
        if (text is { Length: > 0 })
            return Parse(text, path);

        // A power loss could leave the file of earlier versions empty. The machine is still the same node: with another
        // id, its volumes would seem to be on a node that is gone.
        var registered = text is null
            ? null
            : state.Nodes.Where(n => n is { IsManager: true, KeyHash: null }).MinBy(n => n.CreatedAt);
        var id = registered?.Id ?? IdGenerator.CreateSecure().CreateNodeId();
        DurableFile.Write(path, Encoding.ASCII.GetBytes(id.ToString()));
        return id;
    }

    private static NodeId Parse(string text, string path)
    {
        try
        {
            return NodeId.Parse(text);
        }
        catch (FormatException ex)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot read the ID of this node in {path}: {ex.Message}",
                $"Empty the file with 'truncate --size 0 {path}'. The server then restores the ID from its database.",
                ex
            );
        }
    }
}
