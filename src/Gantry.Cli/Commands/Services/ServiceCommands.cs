using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Deployments;
using Gantry.Cli.Commands.Tasks;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Services;

/// <summary><c>gantry service …</c></summary>
internal static class ServiceCommands
{
    public static Command Create(SharedArguments parts) => new Command("service", "Manage services").With(
        CreateLs(parts),
        CreateInspect(parts),
        TaskListCommands.CreateServicePs(parts),
        LogsCommand.Create(parts, isOfTask: false),
        CreateScale(parts),
        ServiceUpdateCommand.Create(parts),
        CreateReplacement(parts, "restart", "Restart one or more services by replacing their tasks, one at a time unless update_config.parallelism is set"),
        CreateReplacement(parts, "rollback", "Roll one or more services back to the last version that worked. The next deploy uses the compose file again"),
        CreateRm(parts));

    public static ListCommandDefinition<ServiceItem> DefineList() =>
        new(ServiceTableDefinition.Create(), ApiJsonContext.Default.ListResponseServiceItem, ApiJsonContext.Default.WatchEventServiceItem);

    private static Command CreateLs(SharedArguments parts)
    {
        var stack = parts.CreateStackFilter("Only show services of this stack");
        return SharedArguments.CreateListCommand("List services").With(stack).WithListOptions(parts, canWatch: true).WithAction(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.With(ApiPathBuilder.Build("services"), ("stack", session.Get(stack))),
            DefineList,
            ct));
    }

    private static Command CreateInspect(SharedArguments parts)
    {
        var services = SharedArguments.ToVariadic(parts.CreateServiceArgument());
        return new Command("inspect", "Show details of one or more services").With(services).WithInspectOptions(parts)
            .WithAction(parts, (session, ct) => session.InspectAsync(
                "services", session.Get(services), DefineList, ApiJsonContext.Default.ServiceItem, ct));
    }

    private static Command CreateScale(SharedArguments parts)
    {
        var targets = parts.CreateServiceReplicasArgument("Service and its new number of replicas, for example shop_web=3");
        return new Command("scale", "Set the number of replicas of one or more services. The next deploy resets it to the value in the compose file").With(targets).WithChangeOptions(parts)
            .WithAction(parts, (session, ct) =>
            {
                // Parse all before the first change. If a service is given twice, the last value counts.
                var replicas = new Dictionary<string, int>(StringComparer.Ordinal);
                foreach (var (service, count) in session.Get(targets).Select(ParseScale))
                    replicas[service] = count;
                return PerObjectCommandRunner.RunAsync(session, [.. replicas.Keys], service => new ChangeSubmitter(session).RunAsync(
                    dryRun => ApiRequest.Post(
                        ApiPathBuilder.With(ApiPathBuilder.Build("services", service, "scale"), ("dryRun", dryRun)),
                        new ScaleRequest(replicas[service]),
                        ApiJsonContext.Default.ScaleRequest),
                    ct), ct);
            });
    }

    private static (string Service, int Replicas) ParseScale(string text)
    {
        var equals = text.LastIndexOf('=');
        return equals > 0 && int.TryParse(text.AsSpan(equals + 1), out var replicas) && replicas >= 0
            ? (text[..equals], replicas)
            : throw CliException.CreateUsageError($"Invalid argument '{text}': expected SERVICE=REPLICAS.", "For example: gantry service scale shop_web=3");
    }

    private static Command CreateReplacement(SharedArguments parts, string verb, string description)
    {
        var services = SharedArguments.ToVariadic(parts.CreateServiceArgument());
        return new Command(verb, description).With(services).WithChangeOptions(parts)
            .WithAction(parts, (session, ct) => PerObjectCommandRunner.RunAsync(session, session.Get(services), service => new ChangeSubmitter(session).RunAsync(
                dryRun => ApiRequest.Post(ApiPathBuilder.With(ApiPathBuilder.Build("services", service, verb), ("dryRun", dryRun))), ct), ct));
    }

    private static Command CreateRm(SharedArguments parts)
    {
        var services = SharedArguments.ToVariadic(parts.CreateServiceArgument());
        var command = new Command("rm", "Remove one or more services. The next deploy creates them again if they are still in the compose file").With(services, parts.Common.Yes).WithChangeOptions(parts);
        command.Aliases.Add("remove");
        return command.WithAction(parts, async (session, ct) =>
        {
            var names = session.Get(services);
            var needsAnswer = !session.IsDryRun && !session.Get(session.Common.Yes);
            if (needsAnswer && !await ConfirmationPrompt.ConfirmAsync(session, preview: null, $"Remove {string.Join(", ", names)}?", ct))
                return ExitCode.Error;
            return await PerObjectCommandRunner.RunAsync(session, names, service => new ChangeSubmitter(session).RunAsync(
                dryRun => ApiRequest.Delete(ApiPathBuilder.With(ApiPathBuilder.Build("services", service), ("dryRun", dryRun))), ct), ct);
        });
    }
}
