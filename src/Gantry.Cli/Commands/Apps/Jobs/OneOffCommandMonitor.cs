using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Model.Tasks;

namespace Gantry.Cli.Commands.Apps.Jobs;

/// <summary>Shows the output of a one-off command until it ends.</summary>
/// <param name="removes">Whether to remove its job afterwards.</param>
internal sealed class OneOffCommandMonitor(CommandContext context, JobRun run, bool removes)
{
    /// <returns>The exit code of the command.</returns>
    public async Task<int> FollowAsync(OneOffCommandRequest request, CancellationToken ct)
    {
        var (needsClient, hasEnded) = (request.IsOpen || request.Tty, false);
        try
        {
            var task = await WaitUntilAsync(t => t.State >= TaskState.Ready, ct);
            await (
                needsClient || task.Observed.State == TaskState.Ready
                    ? AttachAsync(task, request, ct)
                    : ReadLogAsync(task, ct)
            );
            var ended = await WaitUntilAsync(t => t.State.IsTerminal(), ct);
            hasEnded = true;
            return ended.Observed.ExitCode ?? throw CreateFailureError(ended);
        }
        catch (CliException ex) when (ex.InnerException is OutputClosedException)
        {
            // As SIGPIPE would stop a local program.
            needsClient = true;
            throw;
        }
        finally
        {
            // A command that needs no client keeps running if the connection breaks.
            if (hasEnded ? removes : needsClient || ct.IsCancellationRequested)
                await CancelAsync();
        }
    }

    private Task<int> AttachAsync(TaskItem task, OneOffCommandRequest request, CancellationToken ct)
    {
        var size = request.Tty ? Terminal.GetSize(Terminal.StandardOutput) : null;
        var attach = new ExecRequest([], request.Tty, request.IsOpen, size?.Rows ?? 0, size?.Columns ?? 0)
        {
            Attach = true,
        };
        return new ExecSession(context.Api, context.Environment, attach).RunAsync($"{task.Id}", ct);
    }

    // The worker waits only a minute for a client.
    private Task<int> ReadLogAsync(TaskItem task, CancellationToken ct)
    {
        context.Printer.WriteWarning(
            "The container started before this command could attach to it. Its output is read from its log, which keeps only text."
        );
        var style = new LogOutputOptions(ShowsTime: false, ShowsTask: false, IsRaw: false, IsJson: false);
        return new LogReader(context, new LogQuery(Follow: true, null, null, null), style).RunAsync(
            $"{task.Id}",
            isOfTask: true,
            ct
        );
    }

    /// <exception cref="CliException">The task has ended without having started.</exception>
    private async Task<TaskItem> WaitUntilAsync(Func<ObservedTaskStatus, bool> isReached, CancellationToken ct)
    {
        string? reported = null;
        var request = TaskApi.List.WithQuery("service", run.ServiceId.ToString());
        await foreach (var update in context.Api.WatchAsync(request, ct))
        {
            if (update.Items is not [.., var task])
                continue;
            if (task.Observed.StartedAt is null && task.Observed.State.IsTerminal())
                throw CreateFailureError(task);
            if (isReached(task.Observed))
                return task;
            if (task.Observed is { IsUnschedulable: true, Message: var message } && message != reported)
                context.Printer.WriteNote($"{task.Name}: {reported = message}");
        }

        throw new CliException(
            ExitCode.ExecFailed,
            $"The server closed the event stream before {run.Name} ended.",
            $"Check its state with: gantry job history {run.Stack}_{run.Service}"
        );
    }

    private static CliException CreateFailureError(TaskItem task) =>
        new(ExitCode.ExecFailed, $"{task.Name} failed: {task.Observed.Reason}");

    private async Task CancelAsync()
    {
        try
        {
            if (removes)
                await context.Api.CallAsync(ServiceApi.Remove.Bind(run.ServiceId.ToString()), CancellationToken.None);
            else
                await context.Api.CallAsync(
                    JobApi.Cancel.Bind(run.ServiceId.ToString(), new CancelJobRunsRequest()),
                    CancellationToken.None
                );
        }
        catch (CliException ex) when (ex.ExitCode != ExitCode.Unreachable)
        {
            // The run has already ended.
        }
        catch (CliException ex)
        {
            context.Printer.WriteNote($"{run.Name} may still be running: {ex.Message}");
        }
    }
}
