using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Deployments;
using Gantry.Cli.Commands.Services;
using Gantry.Cli.Commands.Tasks;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Stacks;

/// <summary><c>gantry stack …</c></summary>
internal static class StackCommands
{
    public static Command Create(SharedArguments parts) => new Command("stack", "Manage stacks").With(
        DeployCommand.CreateAsStackDeploy(parts),
        CreateLs(parts),
        TaskListCommands.CreateStackPs(parts),
        CreateServices(parts),
        ComposeConfigCommand.Create(parts),
        StackHistoryCommands.CreateHistory(parts),
        StackHistoryCommands.CreateDiff(parts),
        StackHistoryCommands.CreateRollback(parts),
        CreateRm(parts),
        CreateSwitch(parts, "stop", "Stop a stack's containers without removing the stack"),
        CreateSwitch(parts, "start", "Start a stopped stack"),
        CreateSwitch(parts, "redeploy", "Deploy a stack again, with the newest image that the registry has for each tag"));

    private static Command CreateLs(SharedArguments parts)
    {
        return SharedArguments.CreateListCommand("List stacks").WithListOptions(parts, canWatch: true).WithAction(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.Build("stacks"), static () => new ListCommandDefinition<StackItem>(StackTableDefinition.Create(), ApiJsonContext.Default.ListResponseStackItem, ApiJsonContext.Default.WatchEventStackItem), ct));
    }

    private static Command CreateServices(SharedArguments parts)
    {
        var stack = parts.CreateStackArgument();
        return new Command("services", "List the services of a stack").With(stack).WithListOptions(parts, canWatch: true)
            .WithAction(parts, (session, ct) => session.ListAsync(
                ApiPathBuilder.Build("stacks", session.Get(stack), "services"),
                ServiceCommands.DefineList,
                ct));
    }

    private static Command CreateRm(SharedArguments parts)
    {
        var stacks = SharedArguments.ToVariadic(parts.CreateStackArgument("Stack names"));
        var volumes = new Option<bool>("--volumes") { Description = "Also remove the stack's volumes and their data" };
        var command = new Command("rm", "Remove one or more stacks and all their services, containers and networks, but not their volumes")
            .With(stacks, volumes, parts.Common.Yes).WithChangeOptions(parts);
        command.Aliases.Add("remove");
        command.Aliases.Add("down");
        return command.WithAction(parts, (session, ct) => PerObjectCommandRunner.RunAsync(session, session.Get(stacks), stack => RemoveAsync(session, stack, session.Get(volumes), ct), ct));
    }

    private static async Task<int> RemoveAsync(CommandContext session, string stack, bool withVolumes, CancellationToken ct)
    {
        var path = ApiPathBuilder.Build("stacks", stack);
        var withData = ApiPathBuilder.FormatFlag(withVolumes);
        if (!session.IsDryRun && !session.Get(session.Common.Yes))
        {
            var preview = await session.Api.CallAsync(
                ApiRequest.Delete(ApiPathBuilder.With(path, ("volumes", withData), ("dryRun", "true"))), ApiJsonContext.Default.StackChangeResponse, ct);
            var question = withVolumes ? $"Remove stack {stack} and the data in its volumes?" : $"Remove stack {stack}?";
            if (!await ConfirmationPrompt.ConfirmAsync(session, preview, question, ct))
                return ExitCode.Error;
        }

        return await new ChangeSubmitter(session).RunAsync(
            dryRun => ApiRequest.Delete(ApiPathBuilder.With(path, ("volumes", withData), ("dryRun", dryRun))), ct);
    }

    private static Command CreateSwitch(SharedArguments parts, string verb, string description)
    {
        var stacks = SharedArguments.ToVariadic(parts.CreateStackArgument("Stack names"));
        return new Command(verb, description).With(stacks).WithChangeOptions(parts)
            .WithAction(parts, (session, ct) => PerObjectCommandRunner.RunAsync(session, session.Get(stacks), stack => new ChangeSubmitter(session).RunAsync(
                dryRun => ApiRequest.Post(ApiPathBuilder.With(ApiPathBuilder.Build("stacks", stack, verb), ("dryRun", dryRun))), ct), ct));
    }
}
