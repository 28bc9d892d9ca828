using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary><c>gantry task run</c>, <c>stop</c> and <c>rm</c>.</summary>
internal static class TaskChangeCommands
{
    public static Command CreateRun(SharedArguments shared)
    {
        var file = new Option<string>("--file", "-f")
        {
            Description = "JSON file with the task, or - for standard input. See docs/api.md",
            HelpName = "FILE",
            Required = true,
        };
        return new Command("run", "Create a task from a JSON file, and print its ID")
            .With(file, shared.Common.Accept, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var body = await InputFile.ReadAsync(context, context.Get(file), ct);
                // The file is sent unparsed, so that the server reports its errors.
                var request = new ApiRequest<TaskItem>(TaskApi.Run.Method, TaskApi.Run.Path) { Body = body }.Accept(
                    context.AcceptedDangers
                );
                if (context.IsDryRun)
                {
                    await context.Api.SendAsync(request.AsDryRun(), ct);
                    context.Printer.WriteLine("The task is valid.");
                }
                else
                {
                    context.Printer.WriteLine($"{(await context.Api.CallAsync(request, ct)).Id}");
                }

                return ExitCode.Ok;
            });
    }

    public static Command CreateStop(SharedArguments shared) =>
        Create(shared, "stop", "Stop one or more tasks. The task of a service is replaced", TaskApi.Stop);

    public static Command CreateRm(SharedArguments shared) =>
        Create(
            shared,
            "rm",
            "Stop and remove one or more tasks of 'gantry task run'. The task of a service is stopped and replaced",
            TaskApi.Remove
        );

    private static Command Create(SharedArguments shared, string verb, string description, ApiRoute<TaskItem> route)
    {
        var tasks = SharedArguments.ToVariadic(shared.CreateTaskArgument());
        return new Command(verb, description)
            .With(tasks, shared.Common.DryRun)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(tasks),
                    async name =>
                    {
                        var task = await ChangeEffects.SendAsync(context, route.Bind(name), ct);
                        context.Printer.WriteLine(context.IsDryRun ? $"Would stop {task.Name}." : $"{task.Id}");
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }
}
