using Gantry.Cli.Output;
using Gantry.Client.Routes;

namespace Gantry.Cli.Commands;

/// <summary>Resolves names and ids of nodes.</summary>
internal static class NodeNameResolver
{
    /// <summary>Docker's name for the node that handles the request.</summary>
    public const string Self = "self";

    /// <returns>
    /// The node's name or id for the server: for <c>self</c>, the id of the node that handles the request.
    /// </returns>
    public static async Task<string> ResolveAsync(CommandContext context, string name, CancellationToken ct)
    {
        if (name != Self)
            return name;
        var nodes = await context.Api.CallAsync(NodeApi.List, ct);
        return nodes.Items.FirstOrDefault(n => n.IsCurrent)?.Id.ToString()
            ?? throw new CliException(
                ExitCode.NotFound,
                "The server you are connected to is not a node.",
                "List nodes with: gantry node ls"
            );
    }

    /// <summary>Returns the ids of all nodes by name.</summary>
    public static async Task<IReadOnlyDictionary<string, string>> FetchIdsAsync(
        CommandContext context,
        CancellationToken ct
    )
    {
        var nodes = await context.Api.CallAsync(NodeApi.List, ct);
        return nodes.Items.ToDictionary(n => n.Name, n => n.Id.ToString());
    }
}
