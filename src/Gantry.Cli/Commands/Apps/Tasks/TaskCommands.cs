using System.CommandLine;
using Gantry.Client.Routes;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary><c>gantry task …</c></summary>
internal static class TaskCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("task", "Manage tasks. A task is one replica of a service: a container on a node").With(
            TaskListCommands.CreateTaskLs(shared),
            CreateInspect(shared),
            LogsCommand.Create(shared, isOfTask: true),
            ExecCommand.Create(shared, isOfTask: true),
            TaskChangeCommands.CreateRun(shared),
            TaskChangeCommands.CreateStop(shared),
            TaskChangeCommands.CreateRm(shared)
        );

    private static Command CreateInspect(SharedArguments shared)
    {
        var tasks = SharedArguments.ToVariadic(shared.CreateTaskArgument());
        return new Command("inspect", "Show details of one or more tasks")
            .With(tasks)
            .WithInspectOptions(shared)
            .WithAction(shared, (context, ct) =>
                context.InspectAsync(
                    TaskApi.Get,
                    TaskApi.List.WithQuery("all", true),
                    context.Get(tasks),
                    TaskTableDefinition.Create,
                    ct
                )
            );
    }
}
