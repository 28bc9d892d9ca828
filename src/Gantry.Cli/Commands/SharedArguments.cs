using System.CommandLine;
using Gantry.Cli.Output;

namespace Gantry.Cli.Commands;

/// <summary>Arguments and options that commands share, with completion of names.</summary>
internal sealed class SharedArguments(CliEnvironment environment, CompletionNameProvider names)
{
    public SharedOptions Common { get; } = new(names);

    public CliEnvironment Environment => environment;

    public Argument<string> Stack(string description = "Stack name") => Named("STACK", description, CompletionNameKind.Stack);

    public Argument<string> Service() =>
        Named("SERVICE", "Service: full name (STACK_SERVICE), ID, or short name if it is unique", CompletionNameKind.Service);

    public Argument<string> Task() => Named("TASK", "Task name, for example shop_web.1, or ID", CompletionNameKind.Task);

    public Argument<string> Node() => Named("NODE", "Node: name, ID, or 'self' for the node you are connected to", CompletionNameKind.Node);

    public Argument<string> Deployment() => Named("DEPLOYMENT", "Deployment ID, a unique prefix of it, or a stack name for the last deployment of that stack", CompletionNameKind.Deployment);

    public Argument<string> Context() => Named("NAME", "Context name", CompletionNameKind.Context);

    public Argument<string> Registry() => Named("HOST", "Registry as HOST[:PORT], for example ghcr.io", CompletionNameKind.Registry);

    public Argument<string> Certificate() => Named("NAME", "Name of the certificate", CompletionNameKind.Certificate);

    public Argument<string> User() => Named("USER", "Name of the user", CompletionNameKind.User);

    public Argument<string> Group() => Named("GROUP", "Name of the user group", CompletionNameKind.Group);

    public Argument<string> Volume() => Named("VOLUME", "Full name of the volume, for example shop_data", CompletionNameKind.Volume);

    public Argument<string> Network() => Named("NETWORK", "Full name of the network, for example shop_default", CompletionNameKind.Network);

    public Argument<string> Subject(string name, string description) => Named(name, description, CompletionNameKind.ServiceOrTask);

    public Argument<string> LogSource() =>
        Named("STACK|SERVICE|TASK", "Stack, service or task whose logs to show", CompletionNameKind.StackServiceOrTask);

    public Argument<string[]> ServiceReplicas(string description)
    {
        var argument = new Argument<string[]>("SERVICE=REPLICAS") { Description = description, Arity = ArgumentArity.OneOrMore };
        argument.CompletionSources.Add(_ => names.Of(CompletionNameKind.Service).Select(n => $"{n}="));
        return argument;
    }

    public Option<string?> OfStack(string description) => Named("--stack", "STACK", description, CompletionNameKind.Stack);

    public Option<string?> OfService(string description) => Named("--service", "SERVICE", description, CompletionNameKind.Service);

    public Option<string?> OfNode(string description) => NodeOption("--node", description);

    public Option<string?> NodeOption(string name, string description) => Named(name, "NODE", description, CompletionNameKind.Node);

    /// <summary><c>ls</c>, which is also <c>list</c>.</summary>
    public static Command List(string description) => new("ls", description) { Aliases = { "list" } };

    /// <summary>Changes an argument to accept one or more values.</summary>
    public static Argument<string[]> Several(Argument<string> one)
    {
        var several = new Argument<string[]>(one.Name) { Description = one.Description, Arity = ArgumentArity.OneOrMore };
        several.CompletionSources.AddRange(one.CompletionSources);
        return several;
    }

    /// <summary>Makes an argument optional.</summary>
    public static Argument<string?> Optional(Argument<string> one, string description)
    {
        var optional = new Argument<string?>(one.Name) { Description = description, Arity = ArgumentArity.ZeroOrOne };
        optional.CompletionSources.AddRange(one.CompletionSources);
        return optional;
    }

    private Option<string?> Named(string name, string helpName, string description, CompletionNameKind kind)
    {
        var option = new Option<string?>(name) { Description = description, HelpName = helpName };
        option.CompletionSources.Add(_ => names.Of(kind));
        return option;
    }

    private Argument<string> Named(string name, string description, CompletionNameKind kind)
    {
        var argument = new Argument<string>(name) { Description = description };
        argument.CompletionSources.Add(_ => names.Of(kind));
        return argument;
    }
}
