using System.CommandLine;
using System.CommandLine.Help;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Cluster;
using Gantry.Cli.Commands.Contexts;
using Gantry.Cli.Commands.Deployments;
using Gantry.Cli.Commands.Events;
using Gantry.Cli.Commands.Images;
using Gantry.Cli.Commands.Ingress;
using Gantry.Cli.Commands.Jobs;
using Gantry.Cli.Commands.Networks;
using Gantry.Cli.Commands.Nodes;
using Gantry.Cli.Commands.Registries;
using Gantry.Cli.Commands.Secrets;
using Gantry.Cli.Commands.Services;
using Gantry.Cli.Commands.Stacks;
using Gantry.Cli.Commands.Tasks;
using Gantry.Cli.Commands.Usage;
using Gantry.Cli.Commands.Users;
using Gantry.Cli.Commands.Volumes;
using Gantry.Cli.Output;

namespace Gantry.Cli;

/// <summary>All commands, in the groups in which the help lists them.</summary>
internal static class CommandTree
{
    public static RootCommand Create(CliEnvironment environment, CommandTreeExtension extension, CompletionNameProvider names)
    {
        var parts = new SharedArguments(environment, names);
        var root = new RootCommand("Run Docker Compose stacks on one or more machines") { parts.Common.Host, parts.Common.Context, parts.Common.Debug };
        var groups = CreateGroups(parts);
        root.With([.. groups.SelectMany(group => group.Commands), CompletionCandidatesCommand.Create(parts, extension)]);
        var builtInCount = root.Subcommands.Count;
        extension(root, parts, environment);
        groups.Add(new CommandGroup("This machine", [.. root.Subcommands.Skip(builtInCount)]));

        // `gantry version` shows more than the parser's own --version, and the parser's own help also accepts /h and
        // /?, which are paths here and clutter the completion.
        foreach (var builtIn in root.Options.Where(o => o is VersionOption or HelpOption).ToList())
            root.Options.Remove(builtIn);
        root.Add(new HelpOption("--help", "-h", "-?") { Action = new GroupedHelpAction(groups) });
        return root;
    }

    private static List<CommandGroup> CreateGroups(SharedArguments parts) =>
    [
        new("Common commands", [DeployCommand.Create(parts), PlanCommand.Create(parts), ValidateCommand.Create(parts), TaskListCommands.CreatePs(parts), LogsCommand.Create(parts, isOfTask: false), ExecCommand.Create(parts, isOfTask: false), RunCommand.Create(parts), ExplainCommand.Create(parts), LoginCommands.CreateUi(parts)]),
        new("Applications", [StackCommands.Create(parts), ServiceCommands.Create(parts), TaskCommands.Create(parts), JobCommands.Create(parts), CronCommands.Create(parts), DeploymentCommands.Create(parts)]),
        new("Resources", [VolumeCommands.Create(parts), NetworkCommands.Create(parts), IngressCommands.Create(parts), CertificateCommands.Create(parts), SecretCommands.Create(parts), SecretCommands.CreateConfig(parts), ImageCommands.Create(parts), RegistryCommands.Create(parts)]),
        new("Cluster", [NodeCommands.Create(parts), ClusterCommands.Create(parts), CaCommands.Create(parts), RebalanceCommand.Create(parts), UnlockCommand.Create(parts)]),
        new("Monitoring", [EventsCommand.Create(parts), TopCommand.Create(parts), StatsCommand.Create(parts), HealthCommand.Create(parts)]),
        new("Access", [LoginCommands.CreateLogin(parts), LoginCommands.CreateLogout(parts), UserCommands.CreateUser(parts), UserCommands.CreateGroup(parts), RoleCommands.Create(parts), CredentialCommands.Create(parts), CredentialCommands.CreateKey(parts)]),
        new("Command line", [CliContextCommands.Create(parts), CompletionScriptCommand.Create(parts), VersionCommand.Create(parts)]),
    ];
}

/// <summary>Adds the commands that are not clients of the API, such as <c>gantry server</c>.</summary>
internal delegate void CommandTreeExtension(RootCommand root, SharedArguments shared, CliEnvironment environment);

/// <summary>Top-level commands that the help lists under one heading.</summary>
internal sealed record CommandGroup(string Title, IReadOnlyList<Command> Commands);
