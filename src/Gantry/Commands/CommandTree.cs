using System.CommandLine;
using System.CommandLine.Help;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary>All commands.</summary>
internal static class CommandTree
{
    private static readonly string[] Verbs =
    [
        "deploy", "plan", "validate", "config", "stack", "service", "task", "ps", "logs", "exec", "run", "job", "cron", "node", "deployment", "volume", "network", "ingress", "certificate", "image", "secret", "unlock", "registry", "cluster", "ca", "rebalance",
        "events", "explain", "top", "stats", "user", "group", "role", "token", "key", "login", "logout", "ui", "context", "doctor", "version", "health", "completion",
    ];

    /// <summary>Creates only the commands that these arguments need, because every other one slows down the start.</summary>
    /// <param name="roles">Commands that run a part of the cluster in this process.</param>
    public static RootCommand For(IReadOnlyList<string> args, CliEnvironment environment, Func<IReadOnlyList<Command>> roles) =>
        ExecArgumentSplitter.Verb(args) is { } verb && Array.IndexOf(Verbs, verb) >= 0
            ? Create(environment, () => [], [verb], new CompletionNameProvider())
            : Create(environment, roles, new CompletionNameProvider());

    /// <summary>Creates all commands: for help, completion and mistyped verbs.</summary>
    public static RootCommand Create(CliEnvironment environment, Func<IReadOnlyList<Command>> roles, CompletionNameProvider names) =>
        Create(environment, roles, Verbs, names);

    // Not a table of functions: creating all twenty at each start took 10 ms.
    private static Command Create(string verb, SharedArguments parts) => verb switch
    {
        "deploy" => DeployCommand.Create(parts),
        "plan" => PlanCommand.Create(parts),
        "validate" => ValidateCommand.Create(parts),
        "config" => SecretCommands.CreateConfig(parts),
        "stack" => StackCommands.Create(parts),
        "service" => ServiceCommands.Create(parts),
        "task" => TaskCommands.Create(parts),
        "ps" => TaskListCommands.CreatePs(parts),
        "logs" => LogsCommand.Create(parts, isOfTask: false),
        "exec" => ExecCommand.Create(parts, isOfTask: false),
        "run" => RunCommand.Create(parts),
        "job" => JobCommands.Create(parts),
        "cron" => CronCommands.Create(parts),
        "node" => NodeCommands.Create(parts),
        "deployment" => DeploymentCommands.Create(parts),
        "volume" => VolumeCommands.Create(parts),
        "network" => NetworkCommands.Create(parts),
        "ingress" => IngressCommands.Create(parts),
        "certificate" => CertificateCommands.Create(parts),
        "image" => ImageCommands.Create(parts),
        "secret" => SecretCommands.Create(parts),
        "unlock" => UnlockCommand.Create(parts),
        "registry" => RegistryCommands.Create(parts),
        "cluster" => ClusterCommands.Create(parts),
        "ca" => CaCommands.Create(parts),
        "rebalance" => RebalanceCommand.Create(parts),
        "events" => EventsCommand.Create(parts),
        "explain" => ExplainCommand.Create(parts),
        "top" => TopCommand.Create(parts),
        "stats" => StatsCommand.Create(parts),
        "user" => UserCommands.CreateUser(parts),
        "group" => UserCommands.CreateGroup(parts),
        "role" => RoleCommands.Create(parts),
        "token" => CredentialCommands.Create(parts),
        "key" => CredentialCommands.CreateKey(parts),
        "login" => LoginCommands.CreateLogin(parts),
        "ui" => LoginCommands.CreateUi(parts),
        "logout" => LoginCommands.CreateLogout(parts),
        "context" => CliContextCommands.Create(parts),
        "doctor" => DoctorCommand.Create(parts),
        "version" => VersionCommand.Create(parts),
        "health" => HealthCommand.Create(parts),
        "completion" => CompletionScriptCommand.Create(parts),
        _ => throw new ArgumentOutOfRangeException(nameof(verb), verb, "Unknown command."),
    };

    private static RootCommand Create(
        CliEnvironment environment,
        Func<IReadOnlyList<Command>> roles,
        IReadOnlyList<string> verbs,
        CompletionNameProvider names)
    {
        var parts = new SharedArguments(environment, names);
        var root = new RootCommand("Run Docker Compose stacks on one or more machines")
        {
            parts.Common.Host,
            parts.Common.Context,
            parts.Common.Debug,
        };
        foreach (var verb in verbs)
            root.Add(Create(verb, parts));
        root.Add(CompletionCandidatesCommand.Create(parts, roles));
        foreach (var role in roles())
            root.Add(role);

        // `gantry version` shows more than the parser's own --version, and the parser's own help also accepts /h and
        // /?, which are paths here and clutter the completion.
        foreach (var builtIn in root.Options.Where(o => o is VersionOption or HelpOption).ToList())
            root.Options.Remove(builtIn);
        root.Add(new HelpOption("--help", "-h", "-?"));
        return root;
    }
}
