using System.CommandLine;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Tasks;

/// <summary><c>gantry task …</c></summary>
internal static class TaskCommands
{
    public static Command Create(SharedArguments parts) => new Command("task", "Manage tasks. A task is one replica of a service: a container on a node").With(
        TaskListCommands.CreateTaskLs(parts),
        CreateInspect(parts),
        LogsCommand.Create(parts, isOfTask: true),
        ExecCommand.Create(parts, isOfTask: true));

    private static Command CreateInspect(SharedArguments parts)
    {
        var tasks = SharedArguments.ToVariadic(parts.CreateTaskArgument());
        return new Command("inspect", "Show details of one or more tasks").With(tasks).WithInspectOptions(parts)
            .WithAction(parts, (session, ct) => session.InspectAsync(
                "tasks", session.Get(tasks), TaskListCommands.DefineList, ApiJsonContext.Default.TaskItem, ct));
    }
}
