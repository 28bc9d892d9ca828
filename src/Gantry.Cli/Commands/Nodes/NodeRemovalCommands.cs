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
        var nodes = SharedArguments.Several(parts.Node());
        var force = new Option<bool>("--force", "-f")
        {
            Description = "Remove the nodes even if they run tasks or have the only copy of a volume's data. Tasks that need such a volume wait until you restore or reset it",
        };
        var command = new Command("rm", "Remove one or more nodes and revoke their certificates. The nodes must be down, or drained and without tasks")
            .With(nodes, force, parts.Common.DryRun, parts.Common.Quiet);
        command.Aliases.Add("remove");
        return command.Does(parts, (session, ct) => PerObjectCommandRunner.DoAsync(session, session.Get(nodes), async name =>
        {
            var node = await NodeNameResolver.ResolvedAsync(session, name, ct);
            var path = ApiPathBuilder.With(
                ApiPathBuilder.Of("nodes", node), ("force", ApiPathBuilder.Flag(session.Get(force))), ("dryRun", ApiPathBuilder.Flag(session.IsDryRun)));
            var removed = await session.Api.CallAsync(ApiRequest.Delete(path), ApiJsonContext.Default.NodeItem, ct);
            Print(session, removed, "removed");
            return ExitCode.Ok;
        }, ct));
    }

    public static Command CreateDeclareLost(SharedArguments parts)
    {
        var nodes = SharedArguments.Several(parts.Node());
        return new Command("declare-lost", "Mark one or more unreachable nodes as down immediately, so that their tasks are replaced on other nodes")
            .With(nodes, parts.Common.DryRun, parts.Common.Quiet)
            .Does(parts, (session, ct) => PerObjectCommandRunner.DoAsync(session, session.Get(nodes), async name =>
            {
                var node = await NodeNameResolver.ResolvedAsync(session, name, ct);
                var lost = await session.Api.CallAsync(ApiRequest.Post(session.ChangePath("nodes", node, "declare-lost")), ApiJsonContext.Default.NodeItem, ct);
                Print(session, lost, "down");
                return ExitCode.Ok;
            }, ct));
    }

    private static void Print(CommandContext session, NodeItem node, string what) =>
        session.Printer.Line(session.IsQuiet ? node.Id.ToString() : $"{node.Name} {(session.IsDryRun ? "would be" : "is")} {what}.");
}
