using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Tasks;

/// <summary><c>gantry task run</c>, <c>stop</c> and <c>rm</c>.</summary>
internal static class TaskChangeCommands
{
    public static Command CreateRun(SharedArguments shared)
    {
        var file = new Option<string>("--file", "-f")
        {
            Description = "JSON file with the task, or - for standard input. See docs/standalone.md",
            HelpName = "FILE",
            Required = true,
        };
        return new Command("run", "Create a task from a JSON file, and print its ID")
            .With(file, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var body = await InputFile.ReadAsync(context, context.Get(file), ct);
                var request = new ApiRequest("POST", context.BuildChangePath("tasks"), body);
                if (context.IsDryRun)
                {
                    await context.Api.SendAsync(request, ct);
                    context.Printer.WriteLine("The task is valid.");
                }
                else
                {
                    context.Printer.WriteLine(
                        $"{(await context.Api.CallAsync(request, ApiJsonContext.Default.TaskItem, ct)).Id}"
                    );
                }

                return ExitCode.Ok;
            });
    }

    public static Command CreateStop(SharedArguments shared) =>
        Create(shared, "stop", "Stop one or more tasks. The task of a service is replaced", (context, task) =>
            ApiRequest.Post(context.BuildChangePath("tasks", task, "stop"))
        );

    public static Command CreateRm(SharedArguments shared) =>
        Create(
            shared,
            "rm",
            "Stop and remove one or more tasks of 'gantry task run'. The task of a service is stopped and replaced",
            (context, task) => ApiRequest.Delete(context.BuildChangePath("tasks", task))
        );

    private static Command Create(
        SharedArguments shared,
        string verb,
        string description,
        Func<CommandContext, string, ApiRequest> createRequest
    )
    {
        var tasks = SharedArguments.ToVariadic(shared.CreateTaskArgument());
        return new Command(verb, description)
            .With(tasks, shared.Common.DryRun)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(tasks),
                    async name =>
                    {
                        var task = await context.Api.CallAsync(
                            createRequest(context, name),
                            ApiJsonContext.Default.TaskItem,
                            ct
                        );
                        context.Printer.WriteLine(context.IsDryRun ? $"Would stop {task.Name}." : $"{task.Id}");
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }
}
