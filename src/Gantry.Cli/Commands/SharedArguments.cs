using System.CommandLine;
using Gantry.Cli.Output;

namespace Gantry.Cli.Commands;

/// <summary>Arguments and options that commands share, with completion of names.</summary>
internal sealed class SharedArguments(CliEnvironment environment, CompletionNameProvider names)
{
    public SharedOptions Common { get; } = new(names);

    public CliEnvironment Environment => environment;

    public Argument<string> CreateStackArgument(string description = "Stack name") =>
        CreateWithCompletion("STACK", description, CompletionNameKind.Stack);

    public Argument<string> CreateServiceArgument() =>
        CreateWithCompletion(
            "SERVICE",
            "Service: full name (STACK_SERVICE), ID, or short name if it is unique",
            CompletionNameKind.Service
        );

    public Argument<string> CreateTaskArgument() =>
        CreateWithCompletion("TASK", "Task name, for example shop_web.1, or ID", CompletionNameKind.Task);

    public Argument<string> CreateNodeArgument() =>
        CreateWithCompletion(
            "NODE",
            "Node: name, ID, or 'self' for the node you are connected to",
            CompletionNameKind.Node
        );

    public Argument<string> CreateDeploymentArgument() =>
        CreateWithCompletion(
            "DEPLOYMENT",
            "Deployment ID, a unique prefix of it, or a stack name for the last deployment of that stack",
            CompletionNameKind.Deployment
        );

    public Argument<string> CreateContextArgument() =>
        CreateWithCompletion("NAME", "Context name", CompletionNameKind.Context);

    public Argument<string> CreateRegistryArgument() =>
        CreateWithCompletion("HOST", "Registry as HOST[:PORT], for example ghcr.io", CompletionNameKind.Registry);

    public Argument<string> CreateCertificateArgument() =>
        CreateWithCompletion("NAME", "Name of the certificate", CompletionNameKind.Certificate);

    public Argument<string> CreateUserArgument() =>
        CreateWithCompletion("USER", "Name of the user", CompletionNameKind.User);

    public Argument<string> CreateGroupArgument() =>
        CreateWithCompletion("GROUP", "Name of the user group", CompletionNameKind.Group);

    public Argument<string> CreateVolumeArgument() =>
        CreateWithCompletion("VOLUME", "Full name of the volume, for example shop_data", CompletionNameKind.Volume);

    public Argument<string> CreateNetworkArgument() =>
        CreateWithCompletion(
            "NETWORK",
            "Full name of the network, for example shop_default",
            CompletionNameKind.Network
        );

    public Argument<string> CreateSubjectArgument(string name, string description) =>
        CreateWithCompletion(name, description, CompletionNameKind.ServiceOrTask);

    public Argument<string> CreateLogSourceArgument() =>
        CreateWithCompletion(
            "STACK|SERVICE|TASK",
            "Stack, service or task whose logs to show",
            CompletionNameKind.StackServiceOrTask
        );

    public Argument<string[]> CreateServiceReplicasArgument(string description)
    {
        var argument = new Argument<string[]>("SERVICE=REPLICAS")
        {
            Description = description,
            Arity = ArgumentArity.OneOrMore,
        };
        argument.CompletionSources.Add(_ => names.GetNames(CompletionNameKind.Service).Select(n => $"{n}="));
        return argument;
    }

    public Option<string?> CreateStackFilter(string description) =>
        CreateWithCompletion("--stack", "STACK", description, CompletionNameKind.Stack);

    public Option<string?> CreateServiceFilter(string description) =>
        CreateWithCompletion("--service", "SERVICE", description, CompletionNameKind.Service);

    public Option<string?> CreateNodeFilter(string description) => CreateNodeOption("--node", description);

    public Option<string?> CreateNodeOption(string name, string description) =>
        CreateWithCompletion(name, "NODE", description, CompletionNameKind.Node);

    /// <summary><c>ls</c>, which is also <c>list</c>.</summary>
    public static Command CreateListCommand(string description) => new("ls", description) { Aliases = { "list" } };

    /// <summary>Changes an argument to accept one or more values.</summary>
    public static Argument<string[]> ToVariadic(Argument<string> one)
    {
        var several = new Argument<string[]>(one.Name)
        {
            Description = one.Description,
            Arity = ArgumentArity.OneOrMore,
        };
        several.CompletionSources.AddRange(one.CompletionSources);
        return several;
    }

    /// <summary>Makes an argument optional.</summary>
    public static Argument<string?> ToOptional(Argument<string> one, string description)
    {
        var optional = new Argument<string?>(one.Name) { Description = description, Arity = ArgumentArity.ZeroOrOne };
        optional.CompletionSources.AddRange(one.CompletionSources);
        return optional;
    }

    private Option<string?> CreateWithCompletion(
        string name,
        string helpName,
        string description,
        CompletionNameKind kind
    )
    {
        var option = new Option<string?>(name) { Description = description, HelpName = helpName };
        option.CompletionSources.Add(_ => names.GetNames(kind));
        return option;
    }

    private Argument<string> CreateWithCompletion(string name, string description, CompletionNameKind kind)
    {
        var argument = new Argument<string>(name) { Description = description };
        argument.CompletionSources.Add(_ => names.GetNames(kind));
        return argument;
    }
}
