using System.Text.Json;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Jobs;

namespace Gantry.Cli.Commands.Jobs;

/// <summary>Follows one run of a job until it has finished, and reports how it ended.</summary>
internal sealed class JobRunMonitor(CommandContext session)
{
    public async Task<int> FollowAsync(JobRun run, CancellationToken ct)
    {
        var timeout = session.Common.Timeout.Of(session);
        using var deadline = timeout is { } limit ? new CancellationTokenSource(limit, session.Time) : new CancellationTokenSource();
        using var both = CancellationTokenSource.CreateLinkedTokenSource(ct, deadline.Token);
        var service = $"{run.Stack}_{run.Service}";
        try
        {
            return Outcome(await FinishedAsync(run, both.Token), service);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            session.Printer.Note($"The run continues in the background. Cancel it with: gantry job cancel {service}");
            return ExitCode.Interrupted;
        }
        catch (OperationCanceledException)
        {
            throw new CliException(ExitCode.TimedOut, $"Timed out after {AgeFormatter.Short(timeout ?? TimeSpan.Zero)}: {run.Name} has not finished yet. It continues in the background.", $"Check its state with: gantry job history {service}");
        }
    }

    private async Task<JobRun> FinishedAsync(JobRun run, CancellationToken ct)
    {
        var said = run.Reason;
        await foreach (var item in new ServerSentEventReader(session.Api, session.Time).ReadAsync(ApiPathBuilder.Of("services", run.ServiceId.ToString(), "runs"), ct))
        {
            if (Read(item.EventType, item.Data).FirstOrDefault(r => r.Number == run.Number) is not { } now)
                continue;
            if (now.HasFinished)
                return now;
            if (now.Reason is { } reason && reason != said)
                session.Printer.Note($"{now.Name}: {reason}");
            said = now.Reason;
        }

        throw new CliException(ExitCode.Error, $"The server closed the event stream before {run.Name} finished.", $"Check its state with: gantry job history {run.Stack}_{run.Service}");
    }

    private static IReadOnlyList<JobRun> Read(string type, string json) => type switch
    {
        "list" => JsonSerializer.Deserialize(json, ApiJsonContext.Default.ListResponseJobRun)?.Items ?? [],
        "change" when JsonSerializer.Deserialize(json, ApiJsonContext.Default.WatchEventJobRun)?.Item is { } run => [run],
        _ => [],
    };

    private int Outcome(JobRun run, string service)
    {
        if (run.State != JobRunState.Succeeded)
            throw new CliException(ExitCode.DeploymentFailed, $"{run.Name} {run.State.ToString().ToLowerInvariant()}: {run.Reason}", $"See its logs with: gantry job logs {service} --run {run.Number}");
        session.Printer.Line($"{run.Name} succeeded{(run is { StartedAt: { } from, FinishedAt: { } to } ? $" in {AgeFormatter.Short(to - from)}" : "")}.");
        return ExitCode.Ok;
    }
}
