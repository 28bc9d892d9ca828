using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Jobs;

namespace Gantry.Cli.Commands.Apps.Jobs;

/// <summary>Follows one run of a job until it has finished, and reports how it ended.</summary>
internal sealed class JobRunMonitor(CommandContext context)
{
    public async Task<int> FollowAsync(JobRun run, CancellationToken ct)
    {
        var timeout = context.Common.Timeout.GetTimeout(context);
        using var timeoutCts = timeout is { } limit
            ? new CancellationTokenSource(limit, context.Time)
            : new CancellationTokenSource();
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var service = $"{run.Stack}_{run.Service}";
        try
        {
            return ToExitCode(await WaitForCompletionAsync(run, linkedCts.Token), service);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context.Printer.WriteNote(
                $"The run continues in the background. Cancel it with: gantry job cancel {service}"
            );
            return ExitCode.Interrupted;
        }
        catch (OperationCanceledException)
        {
            throw new CliException(
                ExitCode.TimedOut,
                $"Timed out after {AgeFormatter.FormatShort(timeout ?? TimeSpan.Zero)}: {run.Name} has not finished yet. It continues in the background.",
                $"Check its state with: gantry job history {service}"
            );
        }
    }

    private async Task<JobRun> WaitForCompletionAsync(JobRun run, CancellationToken ct)
    {
        var message = run.Reason;
        await foreach (var update in context.Api.WatchAsync(JobApi.ListRuns.Bind(run.ServiceId.ToString()), ct))
        {
            if (update.Items.FirstOrDefault(r => r.Number == run.Number) is not { } now)
                continue;
            if (now.HasFinished)
                return now;
            if (now.Reason is { } reason && reason != message)
                context.Printer.WriteNote($"{now.Name}: {reason}");
            message = now.Reason;
        }

        throw new CliException(
            ExitCode.Error,
            $"The server closed the event stream before {run.Name} finished.",
            $"Check its state with: gantry job history {run.Stack}_{run.Service}"
        );
    }

    private int ToExitCode(JobRun run, string service)
    {
        if (run.State != JobRunState.Succeeded)
            throw new CliException(
                ExitCode.DeploymentFailed,
                $"{run.Name} {run.State.ToString().ToLowerInvariant()}: {run.Reason}",
                $"See its logs with: gantry job logs {service} --run {run.Number}"
            );
        context.Printer.WriteLine(
            $"{run.Name} succeeded{(run is { StartedAt: { } from, FinishedAt: { } to } ? $" in {AgeFormatter.FormatShort(to - from)}" : "")}."
        );
        return ExitCode.Ok;
    }
}
