using System.CommandLine;
using Gantry.Client.Routes;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary><c>gantry node top</c></summary>
internal static class NodeTopCommand
{
    public static Command Create(SharedArguments shared) =>
        new Command("top", "Show the resource usage and reservations of nodes")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(NodeApi.List, NodeLoadTableDefinition.Create, ct));
}
