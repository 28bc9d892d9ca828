using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Commands.Apps.Services;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>gantry stack …</c></summary>
internal static class StackCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("stack", "Manage stacks").With(
            DeployCommand.CreateAsStackDeploy(shared),
            CreateLs(shared),
            TaskListCommands.CreateStackPs(shared),
            CreateServices(shared),
            ComposeConfigCommand.Create(shared),
            StackHistoryCommands.CreateHistory(shared),
            StackHistoryCommands.CreateDiff(shared),
            StackHistoryCommands.CreateRollback(shared),
            CreateKey(shared),
            CreateRm(shared),
            CreateSwitch(shared, "stop", StackApi.Stop, "Stop a stack's containers without removing the stack"),
            CreateSwitch(shared, "start", StackApi.Start, "Start a stopped stack"),
            CreateSwitch(
                shared,
                "redeploy",
                StackApi.Redeploy,
                "Deploy a stack again, with the newest image that the registry has for each tag"
            )
        );

    private static Command CreateLs(SharedArguments shared)
    {
        return SharedArguments
            .CreateListCommand("List stacks")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(StackApi.List, StackTableDefinition.Create, ct));
    }

    private static Command CreateServices(SharedArguments shared)
    {
        var stack = shared.CreateStackArgument();
        return new Command("services", "List the services of a stack")
            .With(stack)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(StackApi.ListServices.Bind(context.Get(stack)), ServiceTableDefinition.Create, ct)
            );
    }

    private static Command CreateKey(SharedArguments shared)
    {
        var stack = shared.CreateStackArgument("Stack name. The stack need not exist yet");
        return new Command("key", "Print the public age key with which sops encrypts files for a stack")
            .With(stack)
            .WithAction(shared, async (context, ct) =>
            {
                context.Printer.WriteLine(
                    (await context.Api.CallAsync(StackApi.CreateKey.Bind(context.Get(stack)), ct)).Recipient
                );
                return ExitCode.Ok;
            });
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var command = new Command(
            "rm",
            "Remove one or more stacks and all their services, containers and networks, but not their volumes"
        );
        var stacks = command.Declare(SharedArguments.ToVariadic(shared.CreateStackArgument("Stack names")));
        var volumes = command.AddFlag(
            "--volumes",
            "Also remove the stack's volumes and their data, except those of relative mounts"
        );
        command.With(shared.Common.Yes).WithChangeOptions(shared);
        command.Aliases.Add("remove");
        command.Aliases.Add("down");
        return command.WithAction(shared, (context, ct) =>
            PerObjectCommandRunner.RunAsync(
                context,
                context.Get(stacks),
                stack => RemoveAsync(context, stack, context.Get(volumes), ct),
                ct
            )
        );
    }

    public static async Task<int> RemoveAsync(
        CommandContext context,
        string stack,
        bool withVolumes,
        CancellationToken ct
    )
    {
        var remove = StackApi.Remove.Bind(stack).WithQuery("volumes", withVolumes);
        var question = withVolumes ? $"Remove stack {stack} and the data in its volumes?" : $"Remove stack {stack}?";
        var needsAnswer = !context.IsDryRun && !context.Get(context.Common.Yes);
        if (needsAnswer && !await ChangeEffects.ConfirmAsync(context, [remove], question, ct))
            return ExitCode.Error;

        var code = await new ChangeSubmitter(context).RunAsync(remove, ct);
        await ChangeEffects.PrintIfDryRunAsync(context, remove, ct);
        if (!context.IsDryRun)
            new ProjectMemoryFile(context.Environment).Forget(context.Target, stack);
        return code;
    }

    private static Command CreateSwitch(
        SharedArguments shared,
        string verb,
        ApiRoute<StackChangeResponse> route,
        string description
    )
    {
        var stacks = SharedArguments.ToVariadic(shared.CreateStackArgument("Stack names"));
        return new Command(verb, description)
            .With(route == StackApi.Stop ? [stacks] : [stacks, shared.Common.Accept])
            .WithChangeOptions(shared)
            .WithAction(shared, (context, ct) =>
                PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(stacks),
                    stack => new ChangeSubmitter(context).RunAsync(route.Bind(stack), ct),
                    ct
                )
            );
    }
}
