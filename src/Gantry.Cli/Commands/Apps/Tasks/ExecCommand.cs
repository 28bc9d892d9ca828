using System.CommandLine;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Tasks;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary><c>gantry exec SERVICE|TASK CMD…</c></summary>
internal static class ExecCommand
{
    public static Command Create(SharedArguments shared, bool isOfTask)
    {
        var subject = isOfTask
            ? shared.CreateTaskArgument()
            : shared.CreateSubjectArgument(
                "SERVICE|TASK",
                "Task in which to run the command. For a service, one of its running tasks is used"
            );
        var words = new Argument<string[]>("CMD")
        {
            Description = "Command and arguments",
            Arity = ArgumentArity.OneOrMore,
        };
        var options = new ExecOptions();
        var command = new Command(
            "exec",
            "Run a command in a running container. Exits with the exit code of the command"
        );
        if (!isOfTask)
            command.Add(shared.Common.Project.Name);
        return options
            .AddTo(command)
            .With(subject, words)
            .WithAction(shared, async (context, ct) =>
            {
                var request = await options.BuildRequestAsync(context, context.Get(words), ct);
                var name = context.Get(options.Index) is { } index
                    ? $"{context.Get(subject)}.{index}"
                    : context.Get(subject);
                if (!isOfTask)
                    (_, name) = await new ProjectLocator(context, isChange: true).QualifyAsync(name, ct);
                var task = await ResolveTaskAsync(context, name, isOfTask, ct);
                return await new ExecSession(context.Api, context.Environment, request).RunAsync(task, ct);
            });
    }

    /// <summary>Returns a running task of the service. Any other subject is taken for a task.</summary>
    public static async Task<string> ResolveTaskAsync(
        CommandContext context,
        string subject,
        bool isOfTask,
        CancellationToken ct
    )
    {
        if (isOfTask)
            return subject;
        ListResponse<TaskItem> tasks;
        try
        {
            var service = await context.Api.CallAsync(ServiceApi.Get.Bind(subject), ct);
            tasks = await context.Api.CallAsync(TaskApi.List.WithQuery("service", service.Id.ToString()), ct);
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.NotFound)
        {
            return subject;
        }

        var running = tasks
            .Items.Where(t => t.Observed.State == TaskState.Running)
            .OrderByDescending(t => t.InService)
            .ThenBy(t => t.Slot)
            .ToList();
        return running.Count > 0
            ? running[0].Id.ToString()
            : throw new CliException(
                ExitCode.ExecFailed,
                $"No running task found for {subject}.",
                $"Run gantry explain {subject} to see why."
            );
    }
}
