using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;

namespace Gantry.Cli.Commands;

/// <summary>Arguments and options that commands share, with completion of names.</summary>
internal sealed class SharedArguments(CliEnvironment environment, CompletionNameProvider names)
{
    public SharedOptions Common { get; } = new(names);

    public CliEnvironment Environment => environment;

    /// <summary>Creates an argument that the shell completes with the names of existing objects.</summary>
    public Argument<string> CreateNameArgument(string name, string description, params CompletionSource[] sources)
    {
        var argument = new Argument<string>(name) { Description = description };
        argument.CompletionSources.Add(_ => sources.SelectMany(names.GetNames).ToList());
        return argument;
    }

    public Argument<string> CreateStackArgument(string description = "Stack name") =>
        CreateNameArgument("STACK", description, CompletionSource.Stacks);

    public Argument<string> CreateServiceArgument() =>
        CreateNameArgument(
            "SERVICE",
            "Service: full name (STACK_SERVICE), ID, or short name if it is unique",
            CompletionSource.Services
        );

    /// <summary>Any number of the services of the project.</summary>
    public Argument<string[]> CreateProjectServicesArgument(
        string description = "Services of the project (default: all)"
    )
    {
        var services = ToVariadic(CreateNameArgument("SERVICE", description, CompletionSource.Services));
        services.Arity = ArgumentArity.ZeroOrMore;
        return services;
    }

    public Argument<string[]> CreateTaskOwnersArgument()
    {
        const string Description =
            "Services of the project, or one stack (default: the project, or all tasks outside a project)";
        var names = ToVariadic(
            CreateNameArgument("SERVICE|STACK", Description, CompletionSource.Stacks, CompletionSource.Services)
        );
        names.Arity = ArgumentArity.ZeroOrMore;
        return names;
    }

    public Argument<string> CreateTaskArgument() =>
        CreateNameArgument("TASK", "Task name, for example shop_web.1, or ID", CompletionSource.Tasks);

    public Argument<string> CreateNodeArgument() =>
        CreateNameArgument(
            "NODE",
            "Node: name, ID, or 'self' for the node you are connected to",
            CompletionSource.Nodes
        );

    public Argument<string> CreateDeploymentArgument() =>
        CreateNameArgument(
            "DEPLOYMENT",
            "Deployment ID, a unique prefix of it, or a stack name for the last deployment of that stack",
            CompletionSource.Deployments
        );

    public Argument<string> CreateContextArgument() =>
        CreateNameArgument("NAME", "Context name", CompletionSource.Contexts);

    public Argument<string> CreateVolumeArgument() =>
        CreateNameArgument(
            "VOLUME",
            "Full name of the volume, for example shop_data",
            new CompletionSource(VolumeApi.List)
        );

    public Argument<string> CreateSubjectArgument(string name, string description) =>
        CreateNameArgument(name, description, CompletionSource.Services, CompletionSource.Tasks);

    public Argument<string> CreateLogSourceArgument() =>
        CreateNameArgument(
            "STACK|SERVICE|TASK",
            "Stack, service or task whose logs to show",
            CompletionSource.Stacks,
            CompletionSource.Services,
            CompletionSource.Tasks
        );

    public Argument<string[]> CreateServiceReplicasArgument(string description)
    {
        var argument = new Argument<string[]>("SERVICE=REPLICAS")
        {
            Description = description,
            Arity = ArgumentArity.OneOrMore,
        };
        argument.CompletionSources.Add(_ => names.GetNames(CompletionSource.Services).Select(n => $"{n}="));
        return argument;
    }

    public Option<string?> CreateStackFilter(string description) =>
        CreateNameOption("--stack", "STACK", description, CompletionSource.Stacks);

    public Option<string?> CreateServiceFilter(string description) =>
        CreateNameOption("--service", "SERVICE", description, CompletionSource.Services);

    public Option<string?> CreateNodeFilter(string description) => CreateNodeOption("--node", description);

    public Option<string?> CreateNodeOption(string name, string description) =>
        CreateNameOption(name, "NODE", description, CompletionSource.Nodes);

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

    private Option<string?> CreateNameOption(string name, string helpName, string description, CompletionSource source)
    {
        var option = new Option<string?>(name) { Description = description, HelpName = helpName };
        option.CompletionSources.Add(_ => names.GetNames(source));
        return option;
    }
}
