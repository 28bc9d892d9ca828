using System.CommandLine;
using System.CommandLine.Help;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Access.Audit;
using Gantry.Cli.Commands.Access.Contexts;
using Gantry.Cli.Commands.Access.Users;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Ingress;
using Gantry.Cli.Commands.Apps.Jobs;
using Gantry.Cli.Commands.Apps.Networks;
using Gantry.Cli.Commands.Apps.Secrets;
using Gantry.Cli.Commands.Apps.Services;
using Gantry.Cli.Commands.Apps.Stacks;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Commands.Cluster.Imports;
using Gantry.Cli.Commands.Cluster.Manifests;
using Gantry.Cli.Commands.Cluster.Nodes;
using Gantry.Cli.Commands.Cluster.Operations;
using Gantry.Cli.Commands.Cluster.Provisioning;
using Gantry.Cli.Commands.Cluster.Swarms;
using Gantry.Cli.Commands.Data.Backups;
using Gantry.Cli.Commands.Data.Volumes;
using Gantry.Cli.Commands.Delivery.Bundles;
using Gantry.Cli.Commands.Delivery.Images;
using Gantry.Cli.Commands.Delivery.Registries;
using Gantry.Cli.Commands.Delivery.Sources;
using Gantry.Cli.Commands.Observe.Events;
using Gantry.Cli.Commands.Observe.Monitoring;
using Gantry.Cli.Commands.Observe.Notifications;
using Gantry.Cli.Commands.Usage;
using Gantry.Cli.Output;

namespace Gantry.Cli;

/// <summary>All commands, in the groups in which the help lists them.</summary>
internal static class CommandTree
{
    public static RootCommand Create(
        CliEnvironment environment,
        CommandTreeExtension extension,
        CompletionNameProvider names
    )
    {
        var shared = new SharedArguments(environment, names);
        var root = new RootCommand("Run Docker Compose stacks on one or more machines")
        {
            shared.Common.Host,
            shared.Common.Context,
            shared.Common.Debug,
        };
        root.With(shared.Common.Project.All);
        var groups = CreateGroups(shared);
        root.With([
            .. groups.SelectMany(group => group.Commands),
            CompletionCandidatesCommand.Create(shared, extension),
        ]);
        AcceptYes(root, new Option<bool>("--yes", "-y") { Hidden = true });
        var builtInCount = root.Subcommands.Count;
        extension(root, shared, environment);
        groups[^1] = groups[^1] with { Commands = [.. root.Subcommands.Skip(builtInCount), .. groups[^1].Commands] };

        // `gantry version` shows more than the parser's own --version, and the parser's own help also accepts /h and
        // /?, which are paths here and clutter the completion.
        foreach (var builtIn in root.Options.Where(o => o is VersionOption or HelpOption).ToList())
            root.Options.Remove(builtIn);
        root.Add(new HelpOption("--help", "-h", "-?") { Action = new GroupedHelpAction(groups) });
        return root;
    }

    // A script need not know which commands ask for confirmation.
    private static void AcceptYes(Command command, Option<bool> yes)
    {
        if (
            command is not RootCommand
            && command.Action is not null
            && command.Options.All(option => option.Name != yes.Name)
        )
            command.Add(yes);
        foreach (var inner in command.Subcommands)
            AcceptYes(inner, yes);
    }

    private static List<CommandGroup> CreateGroups(SharedArguments shared) =>
        [
            new(
                "In the folder of a compose file",
                [
                    UpCommand.Create(shared),
                    StatusCommand.Create(shared),
                    LogsCommand.CreateInProject(shared),
                    ExecCommand.Create(shared, isOfTask: false),
                    RunCommand.Create(shared),
                    EnvCommands.Create(shared),
                    StackHistoryCommands.CreateProjectRollback(shared),
                    ProjectCommands.CreateDown(shared),
                ]
            )
            {
                IsDescribed = true,
            },
            new(
                "Project",
                [
                    TaskListCommands.CreatePs(shared),
                    BuildCommand.Create(shared),
                    ProjectCommands.CreateStart(shared),
                    ProjectCommands.CreateStop(shared),
                    ProjectCommands.CreateRestart(shared),
                    ProjectCommands.CreateScale(shared),
                    CopyCommand.Create(shared),
                    TopCommand.Create(shared),
                    StackHistoryCommands.CreateProjectHistory(shared),
                    PlanCommand.Create(shared, ManifestCommands.TryPlanAsync),
                    ValidateCommand.Create(shared),
                    ExplainCommand.Create(shared),
                    PortForwardCommand.Create(shared),
                ]
            ),
            new(
                "Stacks",
                [
                    DeployCommand.Create(shared),
                    StackCommands.Create(shared),
                    ServiceCommands.Create(shared),
                    TaskCommands.Create(shared),
                    JobCommands.Create(shared),
                    CronCommands.Create(shared),
                    DeploymentCommands.Create(shared),
                    SourceCommands.Create(shared),
                    BundleCommands.Create(shared),
                ]
            ),
            new(
                "Resources",
                [
                    VolumeCommands.Create(shared).With(BackupRestoreCommands.CreateFailover(shared)),
                    BackupCommands.Create(shared),
                    NetworkCommands.Create(shared),
                    IngressCommands.Create(shared),
                    CertificateCommands.Create(shared),
                    SecretCommands.Create(shared),
                    SecretCommands.CreateConfig(shared),
                    ImageCommands.Create(shared),
                    RegistryCommands.Create(shared),
                ]
            ),
            new(
                "Cluster",
                [
                    NodeCommands.Create(shared),
                    ClusterCommands
                        .Create(shared)
                        .With(ClusterInitCommand.Create(shared), ClusterBackupCommands.Create(shared)),
                    CaCommands.Create(shared),
                    RebalanceCommand.Create(shared),
                    UnlockCommand.Create(shared),
                    ManifestCommands.CreateApply(shared),
                    ImportCommands.Create(shared),
                    S3Commands.Create(shared),
                    SwarmCommands.Create(shared),
                    K3sCommands.Create(shared),
                    OperationCommands.Create(shared),
                ]
            ),
            new(
                "Monitoring",
                [
                    LoginCommands.CreateUi(shared),
                    ConditionsCommand.Create(shared),
                    EventsCommand.Create(shared),
                    StatsCommand.Create(shared),
                    HealthCommand.Create(shared),
                    NotificationCommands.Create(shared),
                    MonitorCommands.Create(shared),
                    AuditCommands.Create(shared),
                ]
            ),
            new(
                "Access",
                [
                    LoginCommands.CreateLogin(shared),
                    LoginCommands.CreateLogout(shared),
                    UserCommands.CreateUser(shared),
                    UserCommands.CreateGroup(shared),
                    RoleCommands.Create(shared),
                    CredentialCommands.Create(shared),
                    CredentialCommands.CreateKey(shared),
                ]
            ),
            new(
                "This machine",
                [
                    CliContextCommands.Create(shared),
                    CompletionScriptCommand.Create(shared),
                    VersionCommand.Create(shared),
                ]
            ),
        ];
}

/// <summary>Adds the commands that are not clients of the API, such as <c>gantry server</c>.</summary>
internal delegate void CommandTreeExtension(RootCommand root, SharedArguments shared, CliEnvironment environment);

/// <summary>Top-level commands that the help lists under one heading.</summary>
internal sealed record CommandGroup(string Title, IReadOnlyList<Command> Commands)
{
    /// <summary>Whether the short help describes each of them, instead of only naming it.</summary>
    public bool IsDescribed { get; init; }
}
