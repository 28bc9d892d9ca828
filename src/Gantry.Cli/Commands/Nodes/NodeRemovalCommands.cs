using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Nodes;

/// <summary><c>gantry node rm</c> and <c>declare-lost</c>: for machines that will not come back.</summary>
internal static class NodeRemovalCommands
{
    public static Command CreateRm(SharedArguments parts)
    {
        var nodes = SharedArguments.ToVariadic(parts.CreateNodeArgument());
        var force = new Option<bool>("--force", "-f")
        {
            Description = "Remove the nodes even if they run tasks or have the only copy of a volume's data. Tasks that need such a volume wait until you restore or reset it",
        };
        var command = new Command("rm", "Remove one or more nodes and revoke their certificates. The nodes must be down, or drained and without tasks")
            .With(nodes, force, parts.Common.DryRun, parts.Common.Quiet);
        command.Aliases.Add("remove");
        return command.WithAction(parts, (session, ct) => PerObjectCommandRunner.RunAsync(session, session.Get(nodes), async name =>
        {
            var node = await NodeNameResolver.ResolveAsync(session, name, ct);
            var path = ApiPathBuilder.With(
                ApiPathBuilder.Build("nodes", node), ("force", ApiPathBuilder.FormatFlag(session.Get(force))), ("dryRun", ApiPathBuilder.FormatFlag(session.IsDryRun)));
            var removed = await session.Api.CallAsync(ApiRequest.Delete(path), ApiJsonContext.Default.NodeItem, ct);
            Print(session, removed, "removed");
            return ExitCode.Ok;
        }, ct));
    }

    public static Command CreateDeclareLost(SharedArguments parts)
    {
        var nodes = SharedArguments.ToVariadic(parts.CreateNodeArgument());
        return new Command("declare-lost", "Mark one or more unreachable nodes as down immediately, so that their tasks are replaced on other nodes")
            .With(nodes, parts.Common.DryRun, parts.Common.Quiet)
            .WithAction(parts, (session, ct) => PerObjectCommandRunner.RunAsync(session, session.Get(nodes), async name =>
            {
                var node = await NodeNameResolver.ResolveAsync(session, name, ct);
                var lost = await session.Api.CallAsync(ApiRequest.Post(session.BuildChangePath("nodes", node, "declare-lost")), ApiJsonContext.Default.NodeItem, ct);
                Print(session, lost, "down");
                return ExitCode.Ok;
            }, ct));
    }

    private static void Print(CommandContext session, NodeItem node, string what) =>
        session.Printer.WriteLine(session.IsQuiet ? node.Id.ToString() : $"{node.Name} {(session.IsDryRun ? "would be" : "is")} {what}.");
}
