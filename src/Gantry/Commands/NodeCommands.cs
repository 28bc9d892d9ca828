using System.CommandLine;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Output;

namespace Gantry.Commands;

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

    public static ListCommandDefinition<NodeItem> Listing() => new(NodeTableDefinition.Create(), ApiJsonContext.Default.ListResponseNodeItem, ApiJsonContext.Default.WatchEventNodeItem);

    /// <summary>Sends a user's changes to a node.</summary>
    public static async Task<NodeItem> UpdateAsync(CommandContext session, string node, NodeUpdateRequest request, CancellationToken ct)
    {
        var named = await NodeNameResolver.ResolvedAsync(session, node, ct);
        return await session.Api.CallAsync(
            ApiRequest.Post(session.ChangePath("nodes", named, "update"), request, ApiJsonContext.Default.NodeUpdateRequest), ApiJsonContext.Default.NodeItem, ct);
    }

    public static void Print(CommandContext session, NodeItem item) =>
        session.Printer.Line(session.IsQuiet ? item.Id.ToString() : $"{item.Name} {(session.IsDryRun ? "would be" : "is")} {Decided(item)}.");

    private static Command CreateLs(SharedArguments parts)
    {
        return SharedArguments.List("List nodes").Shows(parts, canWatch: true).Does(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.Of("nodes"), Listing, ct));
    }

    private static Command CreateInspect(SharedArguments parts)
    {
        var nodes = SharedArguments.Several(parts.Node());
        return new Command("inspect", "Show details of one or more nodes").With(nodes).Inspects(parts)
            .Does(parts, async (session, ct) =>
            {
                var names = await Task.WhenAll(session.Get(nodes).Select(name => NodeNameResolver.ResolvedAsync(session, name, ct)));
                return await session.InspectAsync("nodes", names, Listing, ApiJsonContext.Default.NodeItem, ct);
            });
    }

    private static Command CreateUpdate(SharedArguments parts)
    {
        var node = parts.Node();
        var availability = new Option<string?>("--availability")
        {
            Description = "active: accept new tasks; pause: accept no new tasks; drain: also move the running tasks to other nodes",
            HelpName = "WHAT",
            CompletionSources = { "active", "pause", "drain" },
        };
        var labelAdd = new Option<string[]>("--label-add") { Description = "Add or update a label", HelpName = "KEY=VALUE" };
        var labelRemove = new Option<string[]>("--label-rm") { Description = "Remove a label", HelpName = "KEY" };
        return new Command("update", "Update the availability and labels of a node").With(node, availability, labelAdd, labelRemove, parts.Common.DryRun, parts.Common.Quiet)
            .Does(parts, async (session, ct) =>
            {
                var request = new NodeUpdateRequest(
                    AvailabilityOf(session.Get(availability)),
                    LabelsOf(session.All(labelAdd)),
                    session.All(labelRemove) is { Count: > 0 } removed ? removed : null);
                if (request == new NodeUpdateRequest())
                    throw CliException.Usage("No changes given.", "Use --availability, --label-add or --label-rm.");
                Print(session, await UpdateAsync(session, session.Get(node), request, ct));
                return ExitCode.Ok;
            });
    }

    private static string Decided(NodeItem node)
    {
        var availability = node.Availability switch
        {
            NodeAvailability.Pause => "paused",
            NodeAvailability.Drain => "draining",
            NodeAvailability.Active or NodeAvailability.Unrecognized => node.Availability.ToString().ToLowerInvariant(),
            _ => throw new InvalidOperationException($"Unknown availability: {node.Availability}."),
        };
        return node.Labels.Count == 0 ? availability : $"{availability}, labels {string.Join(", ", LabelFormatter.Of(node.Labels))}";
    }

    private static NodeAvailability? AvailabilityOf(string? text) => text switch
    {
        null => null,
        "active" => NodeAvailability.Active,
        "pause" => NodeAvailability.Pause,
        "drain" => NodeAvailability.Drain,
        _ => throw CliException.Usage($"--availability {text}: must be active, pause or drain."),
    };

    private static Dictionary<string, string>? LabelsOf(IReadOnlyList<string> pairs) => pairs.Count == 0
        ? null
        : pairs.Select(p => p.Split('=', 2)).GroupBy(p => p[0]).ToDictionary(g => g.Key, g => g.Last() is [_, var value] ? value : "");
}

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
        var nodes = SharedArguments.Several(parts.Node());
        return new Command(verb, description).With(nodes, parts.Common.DryRun, parts.Common.Quiet)
            .Does(parts, (session, ct) => PerObjectCommandRunner.DoAsync(session, session.Get(nodes), async node =>
            {
                NodeCommands.Print(session, await NodeCommands.UpdateAsync(session, node, new NodeUpdateRequest(availability), ct));
                return Output.ExitCode.Ok;
            }, ct));
    }
}

/// <summary><c>gantry node label</c>, with kubectl's syntax: <c>zone=eu</c> sets a label, <c>zone-</c> removes it.</summary>
internal static class NodeLabelCommand
{
    public static Command Create(SharedArguments parts)
    {
        var node = parts.Node();
        var labels = new Argument<string[]>("LABEL") { Description = "KEY=VALUE sets a label, KEY- removes it", Arity = ArgumentArity.OneOrMore };
        return new Command("label", "Set or remove labels of a node").With(node, labels, parts.Common.DryRun, parts.Common.Quiet)
            .Does(parts, async (session, ct) =>
            {
                NodeCommands.Print(session, await NodeCommands.UpdateAsync(session, session.Get(node), RequestOf(session.Get(labels)), ct));
                return ExitCode.Ok;
            });
    }

    private static NodeUpdateRequest RequestOf(IReadOnlyList<string> texts)
    {
        var set = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var removed = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var text in texts)
        {
            // A value may end with a dash, so the first of both signs decides.
            if (text.Split('=', 2) is [{ Length: > 0 } key, var value])
                set[key] = value;
            else if (text is [.. { Length: > 0 } gone, '-'] && !text.Contains('='))
                removed.Add(gone);
            else
                throw CliException.Usage($"Invalid label '{text}'.", "Use KEY=VALUE to set a label, or KEY- to remove it.");
        }

        return set.Keys.FirstOrDefault(removed.Contains) is { } both
            ? throw CliException.Usage($"The label '{both}' is both set and removed.", "Use only one of them.")
            : new NodeUpdateRequest(LabelAdd: set.Count > 0 ? set : null, LabelRemove: removed.Count > 0 ? [.. removed] : null);
    }
}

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

/// <summary>Resolves names and ids of nodes.</summary>
internal static class NodeNameResolver
{
    /// <summary>Docker's name for the node that handles the request.</summary>
    public const string Self = "self";

    /// <returns>The node's name or id for the server: for <c>self</c>, the id of the node that handles the request.</returns>
    public static async Task<string> ResolvedAsync(CommandContext session, string name, CancellationToken ct)
    {
        if (name != Self)
            return name;
        var nodes = await session.Api.GetAsync(ApiPathBuilder.Of("nodes"), ApiJsonContext.Default.ListResponseNodeItem, ct);
        return nodes.Items.FirstOrDefault(n => n.IsCurrent)?.Id.ToString()
            ?? throw new CliException(ExitCode.NotFound, "The server you are connected to is not a node.", "List nodes with: gantry node ls");
    }

    /// <summary>Returns the ids of all nodes by name.</summary>
    public static async Task<IReadOnlyDictionary<string, string>> IdsAsync(CommandContext session, CancellationToken ct)
    {
        var nodes = await session.Api.GetAsync(ApiPathBuilder.Of("nodes"), ApiJsonContext.Default.ListResponseNodeItem, ct);
        return nodes.Items.ToDictionary(n => n.Name, n => n.Id.ToString());
    }
}
