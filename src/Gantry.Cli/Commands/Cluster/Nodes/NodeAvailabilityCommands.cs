using System.CommandLine;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary><c>gantry node cordon</c> and <c>uncordon</c>: set a node's availability to pause or active.</summary>
internal static class NodeAvailabilityCommands
{
    public static Command CreateCordon(SharedArguments shared) =>
        Create(
            shared,
            "cordon",
            "Mark one or more nodes as unschedulable: they get no new tasks, but keep the running ones",
            NodeAvailability.Pause
        );

    public static Command CreateUncordon(SharedArguments shared)
    {
        var command = Create(
            shared,
            "uncordon",
            "Mark one or more nodes as schedulable again, after cordon or drain",
            NodeAvailability.Active
        );
        command.Aliases.Add("undrain");
        return command;
    }

    private static Command Create(
        SharedArguments shared,
        string verb,
        string description,
        NodeAvailability availability
    )
    {
        var nodes = SharedArguments.ToVariadic(shared.CreateNodeArgument());
        return new Command(verb, description)
            .With(nodes, shared.Common.DryRun, shared.Common.Quiet)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(nodes),
                    async node =>
                    {
                        NodeCommands.Print(
                            context,
                            await NodeCommands.UpdateAsync(context, node, new NodeUpdateRequest(availability), ct)
                        );
                        return Output.ExitCode.Ok;
                    },
                    ct
                ));
    }
}
