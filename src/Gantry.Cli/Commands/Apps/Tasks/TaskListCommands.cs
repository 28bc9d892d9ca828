using System.CommandLine;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary>
/// All commands that list tasks: <c>ps</c>, <c>stack ps</c>, <c>service ps</c>, <c>node ps</c>, <c>task ls</c>.
/// </summary>
internal static class TaskListCommands
{
    private const string Stack = "stack";
    private const string Service = "service";
    private const string Node = "node";

    public static Command CreatePs(SharedArguments shared)
    {
        var names = shared.CreateTaskOwnersArgument();
        return Create(shared, "ps", "List tasks", names, (context, ct) =>
                SelectInProjectAsync(context, context.Get(names), ct)
            )
            .With(shared.Common.Project.Name);
    }

    public static Command CreateTaskLs(SharedArguments shared)
    {
        var stack = SharedArguments.ToOptional(
            shared.CreateStackArgument(),
            "Only show the tasks of this stack, including stopped and failed ones"
        );
        var command = Create(shared, "ls", "List tasks", stack, (context, _) =>
            Task.FromResult(new TaskSelector((Stack, context.Get(stack))))
        );
        command.Aliases.Add("list");
        return command;
    }

    public static Command CreateStackPs(SharedArguments shared)
    {
        var stack = shared.CreateStackArgument();
        return Create(
            shared,
            "ps",
            "List the tasks of a stack, including stopped and failed ones",
            stack,
            (context, _) => Task.FromResult(new TaskSelector((Stack, context.Get(stack))))
        );
    }

    public static Command CreateServicePs(SharedArguments shared)
    {
        var services = SharedArguments.ToVariadic(shared.CreateServiceArgument());
        return Create(
            shared,
            "ps",
            "List the tasks of one or more services, including stopped and failed ones",
            services,
            (context, ct) => SelectByServicesAsync(context, context.Get(services), ct)
        );
    }

    public static Command CreateNodePs(SharedArguments shared)
    {
        var nodes = new Argument<string[]>("NODE")
        {
            Description = "Node names or IDs, or self (the default) for the node you are connected to",
            Arity = ArgumentArity.ZeroOrMore,
        };
        nodes.CompletionSources.AddRange(shared.CreateNodeArgument().CompletionSources);
        return Create(
            shared,
            "ps",
            "List the tasks on one or more nodes, including stopped and failed ones",
            nodes,
            (context, ct) => OnNodesAsync(context, context.Get(nodes), ct),
            isOfNodes: true
        );
    }

    private static Command Create(
        SharedArguments shared,
        string name,
        string description,
        Argument subject,
        Func<CommandContext, CancellationToken, Task<TaskSelector>> choose,
        bool isOfNodes = false
    )
    {
        var node = shared.CreateNodeFilter(
            "Only show tasks on this node: name, ID, or self for the node you are connected to"
        );
        var all = new Option<bool>("--all", "-a")
        {
            Description = "Also show stopped and failed tasks, even those of replicas that no longer exist",
        };
        var noResolve = new Option<bool>("--no-resolve")
        {
            Description = "Show IDs of services and nodes instead of names",
        };
        var command = isOfNodes
            ? new Command(name, description).With(subject, all, noResolve)
            : new Command(name, description).With(subject, node, all, noResolve);
        return command
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, async (context, ct) =>
            {
                if (context.Get(noResolve) && context.Get(context.Common.Watch))
                    throw CliException.CreateUsageError(
                        "--watch cannot be used with --no-resolve.",
                        "Remove one of these options, or use -o json to see the service IDs."
                    );
                var choice = await choose(context, ct);
                context = choice.Context ?? context;
                if (choice is { Query.Value: null, ExitCode: not ExitCode.Ok, Scope: null })
                    return choice.ExitCode;
                var host =
                    !isOfNodes && context.Get(node) is { } requested
                        ? await NodeNameResolver.ResolveAsync(context, requested, ct)
                        : null;
                var request = TaskApi
                    .List.WithQuery(choice.Query.Name, choice.Query.Value)
                    .WithQuery("node", host)
                    .WithQuery("previous", choice is { IsNamed: true, ShowsOnlyCurrent: false } && !context.Get(all))
                    .WithQuery("all", context.Get(all));
                var ids = context.Get(noResolve) ? await NodeNameResolver.FetchIdsAsync(context, ct) : null;
                var code = await ShowAsync(context, request, choice, ids, ct);
                return code == ExitCode.Ok ? choice.ExitCode : code;
            });
    }

    /// <param name="nodeIds">Ids by node name, to show instead of names; null shows names.</param>
    private static Task<int> ShowAsync(
        CommandContext context,
        ApiRequest<ListResponse<TaskItem>> request,
        TaskSelector choice,
        IReadOnlyDictionary<string, string>? nodeIds,
        CancellationToken ct
    )
    {
        var owner = choice.Query is (Stack, { } stack) ? StackApi.Get.Bind(stack) : null;
        var isAsSent = owner is null && choice.Scope is null && nodeIds is null;
        return isAsSent || context.Get(context.Common.Watch)
            ? context.ListAsync(request, DefineSelectedTable, ct)
            : context.ListInStackAsync(request, owner, DefineSelectedTable, ct);

        TableDefinition<TaskItem> DefineSelectedTable() =>
            TaskTableDefinition.Create() with
            {
                Scope = choice.Scope,
                Shown = nodeIds is null ? null : task => WithIdsAsNames(task, nodeIds),
            };
    }

    private static async Task<TaskSelector> SelectInProjectAsync(
        CommandContext context,
        string[] names,
        CancellationToken ct
    )
    {
        if (await new ProjectLocator(context, isChange: false).FindOwnerAsync(names, ct) is not { } target)
            return names.Length > 1
                ? await SelectByServicesAsync(context, names, ct)
                : new TaskSelector((Stack, names.FirstOrDefault()));

        var selector = names is []
            ? new TaskSelector((Stack, target.Stack))
            : await SelectByServicesAsync(target.Context, [.. names.Select(target.GetFullName)], ct);
        return selector with { Context = target.Context, ShowsOnlyCurrent = true };
    }

    /// <summary>
    /// Selects the tasks of services. A single service is requested by name; several are looked up first, so that each
    /// missing one is reported.
    /// </summary>
    private static async Task<TaskSelector> SelectByServicesAsync(
        CommandContext context,
        string[] names,
        CancellationToken ct
    )
    {
        if (names.Length == 1)
            return new TaskSelector((Service, names[0]));
        var found = new HashSet<string>();
        var code = await PerObjectCommandRunner.RunAsync(
            context,
            names,
            async name =>
            {
                var service = await context.Api.CallAsync(ServiceApi.Get.Bind(name), ct);
                found.Add(service.Id.ToString());
                return ExitCode.Ok;
            },
            ct
        );
        return new TaskSelector(
            (Service, null),
            found.Count == 0 ? null : task => found.Contains(task.ServiceId.ToString()),
            code
        );
    }

    /// <summary>Like <see cref="SelectByServicesAsync"/>, for nodes.</summary>
    private static async Task<TaskSelector> OnNodesAsync(CommandContext context, string[] names, CancellationToken ct)
    {
        if (names.Length <= 1)
            return new TaskSelector(
                (
                    Node,
                    await NodeNameResolver.ResolveAsync(context, names.FirstOrDefault() ?? NodeNameResolver.Self, ct)
                )
            );
        var found = new HashSet<string>();
        var code = await PerObjectCommandRunner.RunAsync(
            context,
            names,
            async name =>
            {
                var id = await NodeNameResolver.ResolveAsync(context, name, ct);
                found.Add((await context.Api.CallAsync(NodeApi.Get.Bind(id), ct)).Name);
                return ExitCode.Ok;
            },
            ct
        );
        return new TaskSelector(
            (Node, null),
            found.Count == 0 ? null : task => task.Node is { } node && found.Contains(node),
            code
        );
    }

    // Shows ids instead of names, as docker does with --no-resolve.
    private static TaskItem WithIdsAsNames(TaskItem task, IReadOnlyDictionary<string, string> nodeIds)
    {
        var node = task.Node is { } name ? nodeIds.GetValueOrDefault(name, name) : null;
        return task with { Node = node, Name = $"{task.ServiceId}.{(task.Slot > 0 ? $"{task.Slot}" : node)}" };
    }
}

/// <summary>Selects the tasks in a list.</summary>
/// <param name="Query">The filter sent to the server.</param>
/// <param name="Scope">Filters the server's result further; null shows all.</param>
/// <param name="ExitCode">Not 0 if some of the named objects do not exist.</param>
internal sealed record TaskSelector(
    (string Name, string? Value) Query,
    Func<TaskItem, bool>? Scope = null,
    int ExitCode = Output.ExitCode.Ok
)
{
    /// <summary>
    /// Whether stacks, services or nodes were named. Then the previous tasks are shown too, as docker does: they show
    /// why a service fails. A list of everything would be mostly history.
    /// </summary>
    public bool IsNamed => Query.Value is not null || Scope is not null;

    /// <summary>Leaves out the previous tasks, as <c>docker compose ps</c> does.</summary>
    public bool ShowsOnlyCurrent { get; init; }

    /// <summary>Talks to the cluster of the project; null for that of the command.</summary>
    public CommandContext? Context { get; init; }
}
