using System.CommandLine;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Nodes;

/// <summary><c>gantry node cordon</c> and <c>uncordon</c>: set a node's availability to pause or active.</summary>
internal static class NodeAvailabilityCommands
{
    public static Command CreateCordon(SharedArguments parts) =>
        Create(parts, "cordon", "Mark one or more nodes as unschedulable: they get no new tasks, but keep the running ones", NodeAvailability.Pause);

    public static Command CreateUncordon(SharedArguments parts)
    {
        var command = Create(parts, "uncordon", "Mark one or more nodes as schedulable again, after cordon or drain", NodeAvailability.Active);
        command.Aliases.Add("undrain");
        return command;
    }

    private static Command Create(SharedArguments parts, string verb, string description, NodeAvailability availability)
    {
        var nodes = SharedArguments.ToVariadic(parts.CreateNodeArgument());
        return new Command(verb, description).With(nodes, parts.Common.DryRun, parts.Common.Quiet)
            .WithAction(parts, (session, ct) => PerObjectCommandRunner.RunAsync(session, session.Get(nodes), async node =>
            {
                NodeCommands.Print(session, await NodeCommands.UpdateAsync(session, node, new NodeUpdateRequest(availability), ct));
                return Output.ExitCode.Ok;
            }, ct));
    }
}
