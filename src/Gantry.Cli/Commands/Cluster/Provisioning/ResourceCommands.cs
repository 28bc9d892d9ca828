using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;

namespace Gantry.Cli.Commands.Cluster.Provisioning;

/// <summary>The subcommands that all kinds of provisioned resources have.</summary>
internal sealed class ResourceCommands(SharedArguments shared, ResourceKind kind)
{
    private const int MaxProblemLength = 80;

    private readonly ResourceKindNames _names = ResourceKindNames.Get(kind);

    public static Option<string> CreateNodesOption(string description) =>
        new("--nodes")
        {
            Description = description,
            HelpName = "NODE,NODE",
            Required = true,
        };

    public static string[] ParseNodes(string? text) =>
        (text ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    public static Task<int> ListAsync(CommandContext context, ResourceKind kind, CancellationToken ct) =>
        context.ListAsync(ResourceApi.List(kind), () => DefineTable(kind), ct);

    public Argument<string> CreateNameArgument() =>
        shared.CreateNameArgument(
            "NAME",
            $"Name of the {_names.Noun}",
            new CompletionSource(ResourceApi.List(_names.Kind))
        );

    public Command CreateLs() =>
        SharedArguments
            .CreateListCommand($"List the {_names.Noun}s")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => ListAsync(context, kind, ct));

    public Command CreateRepair()
    {
        var name = CreateNameArgument();
        return new Command("repair", $"Repeat the setup of the {_names.Noun}, after it has drifted or failed")
            .With(name, shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                new ResourceClient(context, kind).UpdateAsync(context.Get(name), spec => spec, ct)
            );
    }

    /// <param name="deleteData">Null if the kind always keeps its data.</param>
    public Command CreateRm(string description, Option<bool>? deleteData)
    {
        var names = SharedArguments.ToVariadic(CreateNameArgument());
        return new Command("rm", description) { Aliases = { "remove" } }
            .With([
                names,
                .. deleteData is null ? [] : (Symbol[])[deleteData],
                shared.Common.Yes,
                shared.Common.Detach,
                shared.Common.DryRun,
            ])
            .WithAction(shared, (context, ct) =>
                PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(names),
                    name =>
                        new ResourceClient(context, kind).RemoveAsync(
                            name,
                            deleteData is not null && context.Get(deleteData),
                            context.Get(context.Common.Yes),
                            ct
                        ),
                    ct
                )
            );
    }

    public Command CreateAddNode() =>
        CreateMemberCommand("add-node", $"Add nodes to a {_names.Noun}", (members, nodes) => [.. members.Union(nodes)]);

    public Command CreateRemoveNode() =>
        CreateMemberCommand(
            "remove-node",
            $"Remove nodes from a {_names.Noun}. This stops its containers on those nodes and keeps their data",
            (members, nodes) =>
                nodes.Except(members).FirstOrDefault() is { } unknown
                    ? throw new CliException(
                        ExitCode.NotFound,
                        $"{unknown} is not one of its nodes: {string.Join(", ", members)}."
                    )
                    : [.. members.Except(nodes)]
        );

    private static string Describe(ResourceSpec spec) =>
        spec switch
        {
            { S3: { } s3 } => $"{s3.Type} at {s3.GetEndpoint()}",
            { Release: { } release } => release.Version + (spec.IsHighlyAvailable ? ", HA" : ""),
            _ => spec.Folder ?? "",
        };

    private static TableDefinition<ResourceItem> DefineTable(ResourceKind kind) =>
        new(
            ApiJsonContext.Default.ResourceItem,
            resource => resource.Name,
            resource => resource.Name,
            [
                new("NAME", (resource, _) => resource.Name),
                new("STATE", (resource, _) => resource.State),
                new("NODES", (resource, _) =>
                    string.Join(
                        ", ",
                        resource.Spec.Nodes.Select(node =>
                            resource.Spec.Nodes.Count > 1 && resource.Servers.Contains(node)
                                ? $"{node} ({(kind == ResourceKind.Swarm ? "manager" : "server")})"
                                : node
                        )
                    )
                ),
                new(
                    "SETTINGS",
                    (resource, _) => Describe(resource.Spec),
                    IsWide: kind is ResourceKind.Swarm or ResourceKind.Volume
                ),
                new("MANIFEST", (resource, _) => resource.Spec.Manifest ?? "", IsWide: true),
                new("PROBLEM", (resource, cell) => cell.Truncate(resource.Problem ?? "", MaxProblemLength)),
            ],
            new Dictionary<string, FilterKeyDefinition<ResourceItem>>
            {
                ["name"] = new(resource => [resource.Name]),
                ["node"] = new(resource => [.. resource.Spec.Nodes]),
                ["state"] = new(resource => [resource.State]),
            }
        );

    private Command CreateMemberCommand(
        string verb,
        string description,
        Func<IReadOnlyList<string>, string[], List<string>> change
    )
    {
        var (name, nodes) = (CreateNameArgument(), SharedArguments.ToVariadic(shared.CreateNodeArgument()));
        return new Command(verb, description)
            .With(name, nodes, shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                new ResourceClient(context, kind).UpdateAsync(
                    context.Get(name),
                    spec => spec with { Nodes = change(spec.Nodes, context.Get(nodes)) },
                    ct
                )
            );
    }
}
