using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Services;

/// <summary><c>gantry service …</c></summary>
internal static class ServiceCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("service", "Manage services").With(
            ServiceCreateCommand.Create(shared),
            CreateLs(shared),
            CreateInspect(shared),
            TaskListCommands.CreateServicePs(shared),
            LogsCommand.Create(shared, isOfTask: false),
            CreateScale(shared),
            ServiceUpdateCommand.Create(shared),
            CreateReplacement(
                shared,
                "restart",
                ServiceApi.Restart,
                "Restart one or more services by replacing their tasks, one at a time unless update_config.parallelism is set"
            ),
            CreateReplacement(
                shared,
                "rollback",
                ServiceApi.RollBack,
                "Roll one or more services back to the last version that worked. The next deploy uses the compose file again"
            ),
            CreateRm(shared)
        );

    private static Command CreateLs(SharedArguments shared)
    {
        var stack = shared.CreateStackFilter("Only show services of this stack");
        return SharedArguments
            .CreateListCommand("List services")
            .With(stack)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(
                    ServiceApi.List.WithQuery("stack", context.Get(stack)),
                    ServiceTableDefinition.Create,
                    ct
                )
            );
    }

    private static Command CreateInspect(SharedArguments shared)
    {
        var services = SharedArguments.ToVariadic(shared.CreateServiceArgument());
        return new Command("inspect", "Show details of one or more services")
            .With(services)
            .WithInspectOptions(shared)
            .WithAction(shared, (context, ct) =>
                context.InspectAsync(
                    ServiceApi.Get,
                    ServiceApi.List,
                    context.Get(services),
                    ServiceTableDefinition.Create,
                    ct
                )
            );
    }

    private static Command CreateScale(SharedArguments shared)
    {
        var targets = shared.CreateServiceReplicasArgument(
            "Service and its new number of replicas, for example shop_web=3"
        );
        return new Command(
            "scale",
            "Set the number of replicas of one or more services. The next deploy resets it to the value in the compose file"
        )
            .With(targets)
            .With(shared.Common.Accept)
            .WithChangeOptions(shared)
            .WithAction(shared, (context, ct) =>
                ScaleAsync(context, ParseReplicas(context.Get(targets)), service => service, ct)
            );
    }

    /// <summary>Parses <c>SERVICE=REPLICAS</c>. If a service is given twice, the last value counts.</summary>
    public static Dictionary<string, int> ParseReplicas(IEnumerable<string> texts)
    {
        var replicas = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var (service, count) in texts.Select(ParseScale))
            replicas[service] = count;
        return replicas;
    }

    public static Task<int> ScaleAsync(
        CommandContext context,
        Dictionary<string, int> replicas,
        Func<string, string> getFullName,
        CancellationToken ct
    ) =>
        PerObjectCommandRunner.RunAsync(
            context,
            [.. replicas.Keys],
            service =>
                new ChangeSubmitter(context).RunAsync(
                    ServiceApi.Scale.Bind(getFullName(service), new ScaleRequest(replicas[service])),
                    ct
                ),
            ct
        );

    private static (string Service, int Replicas) ParseScale(string text)
    {
        var equals = text.LastIndexOf('=');
        return equals > 0 && int.TryParse(text.AsSpan(equals + 1), out var replicas) && replicas >= 0
            ? (text[..equals], replicas)
            : throw CliException.CreateUsageError(
                $"Invalid argument '{text}': expected SERVICE=REPLICAS.",
                "For example: web=3"
            );
    }

    private static Command CreateReplacement(
        SharedArguments shared,
        string verb,
        ApiRoute<StackChangeResponse> route,
        string description
    )
    {
        var services = SharedArguments.ToVariadic(shared.CreateServiceArgument());
        return new Command(verb, description)
            .With(route == ServiceApi.RollBack ? [services, shared.Common.Accept] : [services])
            .WithChangeOptions(shared)
            .WithAction(shared, (context, ct) =>
                PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(services),
                    service => new ChangeSubmitter(context).RunAsync(route.Bind(service), ct),
                    ct
                )
            );
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var services = SharedArguments.ToVariadic(shared.CreateServiceArgument());
        var command = new Command(
            "rm",
            "Remove one or more services. The next deploy creates them again if they are still in the compose file"
        )
            .With(services, shared.Common.Yes)
            .WithChangeOptions(shared);
        command.Aliases.Add("remove");
        return command.WithAction(shared, async (context, ct) =>
        {
            var names = context.Get(services);
            var needsAnswer = !context.IsDryRun && !context.Get(context.Common.Yes);
            if (
                needsAnswer
                && !await ConfirmationPrompt.ConfirmAsync(
                    context,
                    preview: null,
                    $"Remove {string.Join(", ", names)}?",
                    ct
                )
            )
                return ExitCode.Error;
            return await PerObjectCommandRunner.RunAsync(
                context,
                names,
                service => new ChangeSubmitter(context).RunAsync(ServiceApi.Remove.Bind(service), ct),
                ct
            );
        });
    }
}
