using System.CommandLine;
using Gantry.Cli.Client;

namespace Gantry.Cli.Commands.Nodes;

/// <summary><c>gantry node top</c></summary>
internal static class NodeTopCommand
{
    public static Command Create(SharedArguments parts) =>
        new Command("top", "Show the resource usage and reservations of nodes").Shows(parts, canWatch: true)
            .Does(parts, (session, ct) => session.ListAsync(
                ApiPathBuilder.Of("nodes"),
                static () => NodeCommands.Listing() with { Shape = NodeLoadTableDefinition.Create() },
                ct));
}
