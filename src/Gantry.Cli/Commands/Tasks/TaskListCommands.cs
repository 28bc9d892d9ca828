using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Tasks;

/// <summary>All commands that list tasks: <c>ps</c>, <c>stack ps</c>, <c>service ps</c>, <c>node ps</c>, <c>task ls</c>.</summary>
internal static class TaskListCommands
{
    private const string Stack = "stack";
    private const string Service = "service";
    private const string Node = "node";

    public static Command CreatePs(SharedArguments parts)
    {
        var stack = SharedArguments.Optional(parts.Stack(), "Only show the tasks of this stack, including stopped and failed ones");
        return Create(parts, "ps", "List tasks", stack, (session, _) => Task.FromResult(new TaskSelector((Stack, session.Get(stack)))));
    }

    public static Command CreateTaskLs(SharedArguments parts)
    {
        var stack = SharedArguments.Optional(parts.Stack(), "Only show the tasks of this stack, including stopped and failed ones");
        var command = Create(parts, "ls", "List tasks", stack, (session, _) => Task.FromResult(new TaskSelector((Stack, session.Get(stack)))));
        command.Aliases.Add("list");
        return command;
    }

    public static Command CreateStackPs(SharedArguments parts)
    {
        var stack = parts.Stack();
        return Create(parts, "ps", "List the tasks of a stack, including stopped and failed ones", stack, (session, _) => Task.FromResult(new TaskSelector((Stack, session.Get(stack)))));
    }

    public static Command CreateServicePs(SharedArguments parts)
    {
        var services = SharedArguments.Several(parts.Service());
        return Create(parts, "ps", "List the tasks of one or more services, including stopped and failed ones", services, (session, ct) => OfServicesAsync(session, session.Get(services), ct));
    }

    public static Command CreateNodePs(SharedArguments parts)
    {
        var nodes = new Argument<string[]>("NODE") { Description = "Node names or IDs, or self (the default) for the node you are connected to", Arity = ArgumentArity.ZeroOrMore };
        nodes.CompletionSources.AddRange(parts.Node().CompletionSources);
        return Create(parts, "ps", "List the tasks on one or more nodes, including stopped and failed ones", nodes, (session, ct) => OnNodesAsync(session, session.Get(nodes), ct), isOfNodes: true);
    }

    public static ListCommandDefinition<TaskItem> Listing() => new(TaskTableDefinition.Create(), ApiJsonContext.Default.ListResponseTaskItem, ApiJsonContext.Default.WatchEventTaskItem);

    private static Command Create(
        SharedArguments parts,
        string name,
        string description,
        Argument subject,
        Func<CommandContext, CancellationToken, Task<TaskSelector>> choose,
        bool isOfNodes = false)
    {
        var node = parts.OfNode("Only show tasks on this node: name, ID, or self for the node you are connected to");
        var all = new Option<bool>("--all", "-a") { Description = "Also show stopped and failed tasks, even those of replicas that no longer exist" };
        var noResolve = new Option<bool>("--no-resolve") { Description = "Show IDs of services and nodes instead of names" };
        var command = isOfNodes
            ? new Command(name, description).With(subject, all, noResolve)
            : new Command(name, description).With(subject, node, all, noResolve);
        return command.Shows(parts, canWatch: true)
            .Does(parts, async (session, ct) =>
            {
                if (session.Get(noResolve) && session.Get(session.Common.Watch))
                    throw CliException.Usage("--watch cannot be used with --no-resolve.", "Remove one of these options, or use -o json to see the service IDs.");
                var choice = await choose(session, ct);
                if (choice is { Query.Value: null, ExitCode: not ExitCode.Ok, Scope: null })
                    return choice.ExitCode;
                var host = !isOfNodes && session.Get(node) is { } asked ? await NodeNameResolver.ResolvedAsync(session, asked, ct) : null;
                var path = ApiPathBuilder.With(
                    ApiPathBuilder.Of("tasks"),
                    choice.Query,
                    ("node", host),
                    ("previous", ApiPathBuilder.Flag(choice.IsNamed && !session.Get(all))),
                    ("all", ApiPathBuilder.Flag(session.Get(all))));
                var ids = session.Get(noResolve) ? await NodeNameResolver.IdsAsync(session, ct) : null;
                var code = await ShowAsync(session, path, choice, ids, ct);
                return code == ExitCode.Ok ? choice.ExitCode : code;
            });
    }

    /// <param name="nodeIds">Ids by node name, to show instead of names; null shows names.</param>
    private static Task<int> ShowAsync(
        CommandContext session, string path, TaskSelector choice, IReadOnlyDictionary<string, string>? nodeIds, CancellationToken ct)
    {
        var owner = choice.Query is (Stack, { } stack) ? ApiPathBuilder.Of("stacks", stack) : null;
        var isAsSent = owner is null && choice.Scope is null && nodeIds is null;
        return isAsSent || session.Get(session.Common.Watch)
            ? session.ListAsync(path, Chosen, ct)
            : session.ListOfAsync(path, owner, Chosen, ct);

        ListCommandDefinition<TaskItem> Chosen() => Listing() with
        {
            Shape = TaskTableDefinition.Create() with { Scope = choice.Scope, Shown = nodeIds is null ? null : task => Unresolved(task, nodeIds) },
        };
    }

    /// <summary>
    /// Selects the tasks of services. A single service is requested by name; several are looked up first, so that each
    /// missing one is reported.
    /// </summary>
    private static async Task<TaskSelector> OfServicesAsync(CommandContext session, string[] names, CancellationToken ct)
    {
        if (names.Length == 1)
            return new TaskSelector((Service, names[0]));
        var found = new HashSet<string>();
        var code = await PerObjectCommandRunner.DoAsync(session, names, async name =>
        {
            var service = await session.Api.GetAsync(ApiPathBuilder.Of("services", name), ApiJsonContext.Default.ServiceItem, ct);
            found.Add(service.Id.ToString());
            return ExitCode.Ok;
        }, ct);
        return new TaskSelector((Service, null), found.Count == 0 ? null : task => found.Contains(task.ServiceId.ToString()), code);
    }

    /// <summary>Like <see cref="OfServicesAsync"/>, for nodes.</summary>
    private static async Task<TaskSelector> OnNodesAsync(CommandContext session, string[] names, CancellationToken ct)
    {
        if (names.Length <= 1)
            return new TaskSelector((Node, await NodeNameResolver.ResolvedAsync(session, names.FirstOrDefault() ?? NodeNameResolver.Self, ct)));
        var found = new HashSet<string>();
        var code = await PerObjectCommandRunner.DoAsync(session, names, async name =>
        {
            var id = await NodeNameResolver.ResolvedAsync(session, name, ct);
            found.Add((await session.Api.GetAsync(ApiPathBuilder.Of("nodes", id), ApiJsonContext.Default.NodeItem, ct)).Name);
            return ExitCode.Ok;
        }, ct);
        return new TaskSelector((Node, null), found.Count == 0 ? null : task => task.Node is { } node && found.Contains(node), code);
    }

    // Shows ids instead of names, as docker does with --no-resolve.
    private static TaskItem Unresolved(TaskItem task, IReadOnlyDictionary<string, string> nodeIds)
    {
        var node = task.Node is { } name ? nodeIds.GetValueOrDefault(name, name) : null;
        return task with { Node = node, Name = $"{task.ServiceId}.{(task.Slot > 0 ? $"{task.Slot}" : node)}" };
    }
}

/// <summary>Selects the tasks in a list.</summary>
/// <param name="Query">The filter sent to the server.</param>
/// <param name="Scope">Filters the server's result further; null shows all.</param>
/// <param name="ExitCode">Not 0 if some of the named objects do not exist.</param>
internal sealed record TaskSelector((string Name, string? Value) Query, Func<TaskItem, bool>? Scope = null, int ExitCode = Output.ExitCode.Ok)
{
    /// <summary>
    /// Whether stacks, services or nodes were named. Then the previous tasks are shown too, as docker does: they show
    /// why a service fails. A list of everything would be mostly history.
    /// </summary>
    public bool IsNamed => Query.Value is not null || Scope is not null;
}
