using System.CommandLine;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Commands.Cluster.Operations;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary><c>gantry node …</c></summary>
internal static class NodeCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("node", "Manage nodes").With(
            CreateLs(shared),
            CreateInspect(shared),
            TaskListCommands.CreateNodePs(shared),
            NodeAddCommand.Create(shared),
            NodeTopCommand.Create(shared),
            CreateUpdate(shared),
            NodeLabelCommand.Create(shared),
            NodeAvailabilityCommands.CreateCordon(shared),
            NodeAvailabilityCommands.CreateUncordon(shared),
            NodeDrainCommand.Create(shared),
            NodeRebootCommand.Create(shared),
            ManagerCommands.CreatePromote(shared),
            ManagerCommands.CreateDemote(shared),
            NodeRemovalCommands.CreateDeclareLost(shared),
            NodeRemovalCommands.CreateRm(shared),
            JoinTokenCommands.Create(shared)
        );

    /// <summary>Sends a user's changes to a node.</summary>
    public static async Task<NodeItem> UpdateAsync(
        CommandContext context,
        string node,
        NodeUpdateRequest request,
        CancellationToken ct
    )
    {
        var named = await NodeNameResolver.ResolveAsync(context, node, ct);
        var update = NodeApi.Update.Bind(named, request);

        // A drain has printed its effects already, from the plan that it also needs to move volumes.
        return request.Availability == NodeAvailability.Drain
            ? await context.ChangeAsync(update, ct)
            : await ChangeEffects.SendAsync(context, update, ct);
    }

    /// <param name="state">What the node is now; null for its settings.</param>
    public static void Print(CommandContext context, NodeItem item, string? state = null)
    {
        PrintWarnings(context, item);
        context.Printer.WriteLine(
            context.IsQuiet
                ? item.Id.ToString()
                : $"{item.Name} {(context.IsDryRun ? "would be" : "is")} {state ?? DescribeSettings(item)}."
        );
    }

    public static void PrintWarnings(CommandContext context, NodeItem item)
    {
        foreach (var warning in item.Warnings ?? [])
            context.Printer.WriteWarning(warning);
    }

    private static Command CreateLs(SharedArguments shared)
    {
        return SharedArguments
            .CreateListCommand("List nodes")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(NodeApi.List, NodeTableDefinition.Create, ct));
    }

    private static Command CreateInspect(SharedArguments shared)
    {
        var nodes = SharedArguments.ToVariadic(shared.CreateNodeArgument());
        return new Command("inspect", "Show details of one or more nodes")
            .With(nodes)
            .WithInspectOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                var names = await Task.WhenAll(
                    context.Get(nodes).Select(name => NodeNameResolver.ResolveAsync(context, name, ct))
                );
                return await context.InspectAsync(NodeApi.Get, NodeApi.List, names, NodeTableDefinition.Create, ct);
            });
    }

    private static Command CreateUpdate(SharedArguments shared)
    {
        var command = new Command("update", "Update the name, availability, labels and GPU sharing of a node");
        var node = command.Declare(shared.CreateNodeArgument());
        var name = command.AddText("--name", "NAME", "Rename the node");
        var availability = command.Declare(
            new Option<string?>("--availability")
            {
                Description =
                    "active: accept new tasks; pause: accept no new tasks; drain: also move the running tasks to other nodes",
                HelpName = "WHAT",
                CompletionSources = { "active", "pause", "drain" },
            }
        );
        var labelAdd = command.AddTexts("--label-add", "KEY=VALUE", "Add or update a label");
        var labelRemove = command.AddTexts("--label-rm", "KEY", "Remove a label");
        var gpuSharing = command.AddNumber(
            "--gpu-sharing",
            "N",
            "Let this many tasks use each GPU of the node at the same time (default 1). They are not isolated from each other"
        );
        var forgetClones = command.AddFlag(
            "--forget-clones",
            "Forget the machines that were refused because they have a copy of the node's data directory. If the node is off, such a machine takes its place"
        );
        return command
            .With(shared.Common.DryRun, shared.Common.Quiet)
            .WithAction(shared, async (context, ct) =>
            {
                var request = new NodeUpdateRequest(
                    ParseAvailability(context.Get(availability)),
                    LabelOption.Parse(context.GetAll(labelAdd)),
                    context.GetAll(labelRemove) is { Count: > 0 } removed ? removed : null
                )
                {
                    GpuSharing = context.Get(gpuSharing),
                    Name = context.Get(name),
                    ForgetClones = context.Get(forgetClones),
                };
                if (request == new NodeUpdateRequest())
                    throw CliException.CreateUsageError(
                        "No changes given.",
                        "Use --availability, --label-add or --label-rm."
                    );
                Print(context, await UpdateAsync(context, context.Get(node), request, ct));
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
        return node.Labels.Count == 0
            ? availability
            : $"{availability}, labels {string.Join(", ", LabelFormatter.Format(node.Labels))}";
    }

    private static NodeAvailability? ParseAvailability(string? text) =>
        text switch
        {
            null => null,
            "active" => NodeAvailability.Active,
            "pause" => NodeAvailability.Pause,
            "drain" => NodeAvailability.Drain,
            _ => throw CliException.CreateUsageError($"--availability {text}: must be active, pause or drain."),
        };
}
