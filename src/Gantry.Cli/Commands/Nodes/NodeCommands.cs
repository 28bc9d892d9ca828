using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Tasks;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Nodes;

/// <summary><c>gantry node …</c></summary>
internal static class NodeCommands
{
    public static Command Create(SharedArguments parts) =>
        new Command("node", "Manage nodes").With(
            CreateLs(parts),
            CreateInspect(parts),
            TaskListCommands.CreateNodePs(parts),
            NodeAddCommand.Create(parts),
            NodeTopCommand.Create(parts),
            CreateUpdate(parts),
            NodeLabelCommand.Create(parts),
            NodeAvailabilityCommands.CreateCordon(parts),
            NodeAvailabilityCommands.CreateUncordon(parts),
            NodeDrainCommand.Create(parts),
            NodeRemovalCommands.CreateDeclareLost(parts),
            NodeRemovalCommands.CreateRm(parts),
            JoinTokenCommands.Create(parts));

    public static ListCommandDefinition<NodeItem> DefineList() => new(NodeTableDefinition.Create(), ApiJsonContext.Default.ListResponseNodeItem, ApiJsonContext.Default.WatchEventNodeItem);

    /// <summary>Sends a user's changes to a node.</summary>
    public static async Task<NodeItem> UpdateAsync(CommandContext session, string node, NodeUpdateRequest request, CancellationToken ct)
    {
        var named = await NodeNameResolver.ResolveAsync(session, node, ct);
        return await session.Api.CallAsync(
            ApiRequest.Post(session.BuildChangePath("nodes", named, "update"), request, ApiJsonContext.Default.NodeUpdateRequest), ApiJsonContext.Default.NodeItem, ct);
    }

    public static void Print(CommandContext session, NodeItem item) =>
        session.Printer.WriteLine(session.IsQuiet ? item.Id.ToString() : $"{item.Name} {(session.IsDryRun ? "would be" : "is")} {DescribeSettings(item)}.");

    private static Command CreateLs(SharedArguments parts)
    {
        return SharedArguments.CreateListCommand("List nodes").WithListOptions(parts, canWatch: true).WithAction(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.Build("nodes"), DefineList, ct));
    }

    private static Command CreateInspect(SharedArguments parts)
    {
        var nodes = SharedArguments.ToVariadic(parts.CreateNodeArgument());
        return new Command("inspect", "Show details of one or more nodes").With(nodes).WithInspectOptions(parts)
            .WithAction(parts, async (session, ct) =>
            {
                var names = await Task.WhenAll(session.Get(nodes).Select(name => NodeNameResolver.ResolveAsync(session, name, ct)));
                return await session.InspectAsync("nodes", names, DefineList, ApiJsonContext.Default.NodeItem, ct);
            });
    }

    private static Command CreateUpdate(SharedArguments parts)
    {
        var node = parts.CreateNodeArgument();
        var availability = new Option<string?>("--availability")
        {
            Description = "active: accept new tasks; pause: accept no new tasks; drain: also move the running tasks to other nodes",
            HelpName = "WHAT",
            CompletionSources = { "active", "pause", "drain" },
        };
        var labelAdd = new Option<string[]>("--label-add") { Description = "Add or update a label", HelpName = "KEY=VALUE" };
        var labelRemove = new Option<string[]>("--label-rm") { Description = "Remove a label", HelpName = "KEY" };
        return new Command("update", "Update the availability and labels of a node").With(node, availability, labelAdd, labelRemove, parts.Common.DryRun, parts.Common.Quiet)
            .WithAction(parts, async (session, ct) =>
            {
                var request = new NodeUpdateRequest(
                    ParseAvailability(session.Get(availability)),
                    ParseLabels(session.GetAll(labelAdd)),
                    session.GetAll(labelRemove) is { Count: > 0 } removed ? removed : null);
                if (request == new NodeUpdateRequest())
                    throw CliException.CreateUsageError("No changes given.", "Use --availability, --label-add or --label-rm.");
                Print(session, await UpdateAsync(session, session.Get(node), request, ct));
                return ExitCode.Ok;
            });
    }

    private static string DescribeSettings(NodeItem node)
    {
        var availability = node.Availability switch
        {
            NodeAvailability.Pause => "paused",
            NodeAvailability.Drain => "draining",
            NodeAvailability.Active or NodeAvailability.Unrecognized => node.Availability.ToString().ToLowerInvariant(),
            _ => throw new InvalidOperationException($"Unknown availability: {node.Availability}."),
        };
        return node.Labels.Count == 0 ? availability : $"{availability}, labels {string.Join(", ", LabelFormatter.Format(node.Labels))}";
    }

    private static NodeAvailability? ParseAvailability(string? text) => text switch
    {
        null => null,
        "active" => NodeAvailability.Active,
        "pause" => NodeAvailability.Pause,
        "drain" => NodeAvailability.Drain,
        _ => throw CliException.CreateUsageError($"--availability {text}: must be active, pause or drain."),
    };

    private static Dictionary<string, string>? ParseLabels(IReadOnlyList<string> pairs) => pairs.Count == 0
        ? null
        : pairs.Select(p => p.Split('=', 2)).GroupBy(p => p[0]).ToDictionary(g => g.Key, g => g.Last() is [_, var value] ? value : "");
}
