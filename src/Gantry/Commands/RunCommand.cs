using System.CommandLine;
using System.Text.Json;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Model.Tasks;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry run SERVICE CMD…</c></summary>
internal static class RunCommand
{
    public static Command Create(SharedArguments parts)
    {
        var service = parts.Service();
        var words = new Argument<string[]>("CMD") { Description = "Command and arguments", Arity = ArgumentArity.OneOrMore };
        var interactive = new Option<bool>("--interactive", "-i") { Description = "Pass standard input to the command. Only works if the image contains the program 'sleep'" };
        var tty = new Option<bool>("--tty", "-t") { Description = "Allocate a terminal. Only works if the image contains the program 'sleep'" };
        var detach = new Option<bool>("--detach", "-d") { Description = "Run in the background, and print the name to use with 'gantry logs'" };
        return new Command("run", "Run a command in a new container with the image and settings of a service, and exit with the exit code of the command").With(interactive, tty, detach, service, words)
            .Does(parts, async (session, ct) =>
            {
                var exec = RequestOf(session, session.Get(words), session.Get(interactive), session.Get(tty), session.Get(detach));
                var request = new OneOffCommandRequest(exec is null ? session.Get(words) : [], exec is not null, AwaitsClient: exec is null && !session.Get(detach));
                var run = await session.Api.CallAsync(
                    ApiRequest.Post(ApiPathBuilder.Of("services", session.Get(service), "run-once"), request, ApiJsonContext.Default.OneOffCommandRequest), ApiJsonContext.Default.JobRun, ct);
                if (!session.Get(detach))
                    return await new OneOffCommandMonitor(session, run).FollowAsync(exec, ct);
                session.Printer.Line($"{run.Stack}_{run.Service}");
                return ExitCode.Ok;
            });
    }

    /// <returns>Null when the container runs the command itself: then it goes on if the connection breaks.</returns>
    private static ExecRequest? RequestOf(CommandContext session, IReadOnlyList<string> words, bool isInteractive, bool isTerminal, bool isDetached)
    {
        if (!isInteractive && !isTerminal)
            return null;
        if (isDetached)
            throw CliException.Usage("-d cannot be used with -i or -t.", "Remove one of them.");
        if (isTerminal && !session.Environment.InIsTerminal)
            throw CliException.Usage("-t needs a terminal, but standard input is not a terminal.", "Remove -t.");
        var size = isTerminal ? Terminal.SizeOf(Terminal.StandardOutput) : null;
        return new ExecRequest(words, isTerminal, isInteractive, size?.Rows ?? 0, size?.Columns ?? 0);
    }
}

/// <summary>Shows what a command that runs once writes, until it has ended.</summary>
internal sealed class OneOffCommandMonitor(CommandContext session, JobRun run)
{
    /// <param name="exec">The command, for a container that waits for it; null when the container runs it itself.</param>
    /// <returns>The exit code of the command.</returns>
    public async Task<int> FollowAsync(ExecRequest? exec, CancellationToken ct)
    {
        try
        {
            var task = await UntilAsync(t => t.State >= (exec is null ? TaskState.Ready : TaskState.Running), ct);
            if (exec is not null)
                return await new ExecSession(session.Api, session.Environment, exec).RunAsync($"{task.Id}", ct);

            await (task.Observed.State == TaskState.Ready
                ? new ExecSession(session.Api, session.Environment, new ExecRequest([]) { Attach = true }).RunAsync($"{task.Id}", ct)
                : ReadLogAsync(task, ct));
            var ended = await UntilAsync(t => t.State.IsTerminal(), ct);
            return ended.Observed.ExitCode ?? throw Failed(ended);
        }
        finally
        {
            // Nothing is left of an open container, nor of one whose user has interrupted it.
            if (exec is not null || ct.IsCancellationRequested)
                await CancelAsync();
        }
    }

    // A worker of an earlier release does not wait for us, and no worker waits for long.
    private Task<int> ReadLogAsync(TaskItem task, CancellationToken ct)
    {
        session.Printer.Warning("The container started before this command could attach to it. Its output is read from its log, which keeps only text.");
        var style = new LogOutputOptions(ShowsTime: false, ShowsTask: false, IsRaw: false, IsJson: false);
        return new LogReader(session, new LogQuery(Follow: true, null, null, null), style).RunAsync($"{task.Id}", isOfTask: true, ct);
    }

    /// <exception cref="CliException">The task has ended without having started.</exception>
    private async Task<TaskItem> UntilAsync(Func<ObservedTaskStatus, bool> isReached, CancellationToken ct)
    {
        var said = TaskStatusMessages.NoNodeYet;
        var path = ApiPathBuilder.With(ApiPathBuilder.Of("tasks"), ("service", run.ServiceId.ToString()));
        await foreach (var item in new ServerSentEventReader(session.Api, session.Time).ReadAsync(path, ct))
        {
            if (Read(item.EventType, item.Data) is not { } task)
                continue;
            if (task.Observed.StartedAt is null && task.Observed.State.IsTerminal())
                throw Failed(task);
            if (isReached(task.Observed))
                return task;
            if (task.Observed is { State: TaskState.Pending, Message: var message } && message != said)
                session.Printer.Note($"{task.Name}: {said = message}");
        }

        throw new CliException(ExitCode.ExecFailed, $"The server closed the event stream before {run.Name} ended.", $"Check its state with: gantry job history {run.Stack}_{run.Service}");
    }

    private static CliException Failed(TaskItem task) => new(ExitCode.ExecFailed, $"{task.Name} failed: {task.Observed.Reason}");

    private static TaskItem? Read(string type, string json) => type switch
    {
        "list" => JsonSerializer.Deserialize(json, ApiJsonContext.Default.ListResponseTaskItem)?.Items is [.., var task] ? task : null,
        "change" => JsonSerializer.Deserialize(json, ApiJsonContext.Default.WatchEventTaskItem)?.Item,
        _ => null,
    };

    private async Task CancelAsync()
    {
        try
        {
            var path = ApiPathBuilder.Of("services", run.ServiceId.ToString(), "runs", "cancel");
            await session.Api.CallAsync(ApiRequest.Post(path, new CancelJobRunsRequest(), ApiJsonContext.Default.CancelJobRunsRequest), ApiJsonContext.Default.JobItem, CancellationToken.None);
        }
        catch (CliException e) when (e.ExitCode != ExitCode.Unreachable)
        {
            // It has ended already.
        }
        catch (CliException e)
        {
            session.Printer.Note($"{run.Name} may still be running: {e.Message}");
        }
    }
}
