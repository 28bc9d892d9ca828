using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary><c>gantry node rm</c> and <c>declare-lost</c>: for machines that will not come back.</summary>
internal static class NodeRemovalCommands
{
    public static Command CreateRm(SharedArguments shared)
    {
        var command = new Command(
            "rm",
            "Remove one or more nodes and revoke their certificates. The nodes must be down, or drained and without tasks"
        );
        var nodes = command.Declare(SharedArguments.ToVariadic(shared.CreateNodeArgument()));
        var force = command.AddFlag(
            "--force",
            "Remove the nodes even if they run tasks or have the only copy of a volume's data. Tasks that need such a volume wait until you restore or reset it",
            "-f"
        );
        command.With(shared.Common.DryRun, shared.Common.Quiet);
        command.Aliases.Add("remove");
        return command.WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                context,
                context.Get(nodes),
                async name =>
                {
                    var node = await NodeNameResolver.ResolveAsync(context, name, ct);
                    var removed = await ChangeEffects.SendAsync(
                        context,
                        NodeApi.Remove.Bind(node).WithQuery("force", context.Get(force)),
                        ct
                    );
                    NodeCommands.Print(context, removed, "removed");
                    // A node that has just lost power still looks ready.
                    if (context.Get(force) && (removed.State != NodeState.Ready || removed.Warnings is [_, ..]))
                        context.Printer.WriteWarning(OldHomeWarning.Text);
                    return ExitCode.Ok;
                },
                ct
            ));
    }

    public static Command CreateDeclareLost(SharedArguments shared)
    {
        var nodes = SharedArguments.ToVariadic(shared.CreateNodeArgument());
        return new Command(
            "declare-lost",
            "Mark one or more unreachable nodes as down immediately, so that their tasks are replaced on other nodes"
        )
            .With(nodes, shared.Common.DryRun, shared.Common.Quiet)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(nodes),
                    async name =>
                    {
                        var node = await NodeNameResolver.ResolveAsync(context, name, ct);
                        var lost = await ChangeEffects.SendAsync(context, NodeApi.DeclareLost.Bind(node), ct);
                        NodeCommands.Print(context, lost, "down");
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }
}
