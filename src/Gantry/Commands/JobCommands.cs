using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry job …</c></summary>
internal static class JobCommands
{
    public static Command Create(SharedArguments parts) => new Command("job", "Manage jobs: services that run to completion").With(
        CreateLs(parts),
        CreateRun(parts, "run", "Start a new run of a job, and wait until it has finished"),
        LogsCommand.CreateOfJob(parts),
        CreateHistory(parts),
        CreateCancel(parts));

    /// <summary>The command that starts a run now: <c>job run</c>, and <c>cron trigger</c>.</summary>
    public static Command CreateRun(SharedArguments parts, string name, string description)
    {
        var service = parts.Service();
        return new Command(name, description).With(service, parts.Common.Detach, parts.Common.Timeout.Option, parts.Common.DryRun)
            .Does(parts, async (session, ct) =>
            {
                var run = await session.Api.CallAsync(ApiRequest.Post(session.ChangePath("services", session.Get(service), "runs")), ApiJsonContext.Default.JobRun, ct);
                if (session.IsDryRun)
                {
                    session.Printer.Line($"Would start {run.Name}.");
                    return ExitCode.Ok;
                }

                session.Printer.Line($"{run.Name} requested.");
                return session.Get(session.Common.Detach) ? ExitCode.Ok : await new JobRunMonitor(session).FollowAsync(run, ct);
            });
    }

    public static Command CreateHistory(SharedArguments parts)
    {
        var service = parts.Service();
        return new Command("history", "List the runs of a job").With(service).Shows(parts, canWatch: true).Does(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.Of("services", session.Get(service), "runs"),
            () => new ListCommandDefinition<JobRun>(JobRunTableDefinition.Create(), ApiJsonContext.Default.ListResponseJobRun, ApiJsonContext.Default.WatchEventJobRun),
            ct));
    }

    private static Command CreateLs(SharedArguments parts)
    {
        var stack = parts.OfStack("Only show jobs of this stack");
        return SharedArguments.List("List jobs").With(stack).Shows(parts, canWatch: true).Does(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.With(ApiPathBuilder.Of("jobs"), ("stack", session.Get(stack))),
            () => new ListCommandDefinition<JobItem>(JobTableDefinition.Create(), ApiJsonContext.Default.ListResponseJobItem, ApiJsonContext.Default.WatchEventJobItem),
            ct));
    }

    private static Command CreateCancel(SharedArguments parts)
    {
        var services = SharedArguments.Several(parts.Service());
        var run = new Option<int?>("--run") { Description = "Only cancel the run with this number", HelpName = "N" };
        return new Command("cancel", "Cancel the unfinished runs of one or more jobs").With(services, run, parts.Common.DryRun)
            .Does(parts, (session, ct) => PerObjectCommandRunner.DoAsync(session, session.Get(services), async service =>
            {
                var request = new CancelJobRunsRequest(session.Get(run));
                var job = await session.Api.CallAsync(ApiRequest.Post(session.ChangePath("services", service, "runs", "cancel"), request, ApiJsonContext.Default.CancelJobRunsRequest), ApiJsonContext.Default.JobItem, ct);
                session.Printer.Line(session.IsDryRun ? $"Would cancel runs of {job.FullName}." : job.FullName);
                return ExitCode.Ok;
            }, ct));
    }
}

internal static class JobTableDefinition
{
    public static TableDefinition<JobItem> Create() => new(
        ApiJsonContext.Default.JobItem,
        job => job.Id.ToString(),
        job => job.FullName,
        [
            new("NAME", (job, _) => job.FullName),
            new("STATE", (job, _) => job.State),
            new("RUN", (job, _) => job.LastRun is { } run ? $"{run.Number}" : ""),
            new("COMPLETIONS", (job, _) => job.LastRun is { Wanted: > 0 } run ? $"{run.Succeeded}/{run.Wanted}" : ""),
            new("SCHEDULE", (job, _) => job.Schedule ?? ""),
            new("STARTED", (job, cell) => job.LastRun is { } run ? AgeFormatter.Ago(cell.Now, run.StartedAt ?? run.CreatedAt) : ""),
            new("REASON", (job, cell) => cell.Cut(job.LastRun?.Reason ?? "", 60)),
        ],
        Filters);

    public static Dictionary<string, FilterKeyDefinition<JobItem>> Filters => new()
    {
        ["name"] = new(job => [job.FullName, job.Name], FilterMatchMode.Part),
        ["stack"] = new(job => [job.Stack]),
        ["state"] = new(job => [job.State]),
    };
}

internal static class JobRunTableDefinition
{
    public static TableDefinition<JobRun> Create() => new(
        ApiJsonContext.Default.JobRun,
        run => $"{run.Number}",
        run => run.Name,
        [
            new("RUN", (run, _) => $"{run.Number}"),
            new("TRIGGER", (run, _) => $"{run.Trigger}".ToLowerInvariant()),
            new("STATE", (run, _) => $"{run.State}".ToLowerInvariant()),
            new("COMPLETIONS", (run, _) => run.Wanted > 0 ? $"{run.Succeeded}/{run.Wanted}" : ""),
            new("FAILURES", (run, _) => $"{run.Failed}"),
            new("REVISION", (run, _) => $"{run.Revision}", IsWide: true),
            new("SCHEDULED", (run, _) => run.ScheduledFor is { } at ? $"{at:yyyy-MM-dd HH:mm zzz}" : ""),
            new("STARTED", (run, cell) => run.StartedAt is { } at ? AgeFormatter.Ago(cell.Now, at) : ""),
            new("TOOK", (run, _) => run is { StartedAt: { } from, FinishedAt: { } to } ? AgeFormatter.Short(to - from) : ""),
            new("REASON", (run, cell) => cell.Cut(run.Reason ?? "", 60)),
        ],
        new Dictionary<string, FilterKeyDefinition<JobRun>>
        {
            ["state"] = new(run => [$"{run.State}"]),
            ["trigger"] = new(run => [$"{run.Trigger}"]),
        });
}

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

/// <summary><c>gantry cron …</c></summary>
internal static class CronCommands
{
    public static Command Create(SharedArguments parts) => new Command("cron", "Manage the schedules of jobs").With(
        CreateLs(parts),
        JobCommands.CreateRun(parts, "trigger", "Run a scheduled job now, independently of its schedule, and wait until it has finished"),
        CreateSuspend(parts, "suspend", "Suspend the schedules of one or more jobs, until you resume them with 'gantry cron resume'"),
        CreateSuspend(parts, "resume", "Resume the suspended schedules of one or more jobs. Runs that were missed in the meantime are skipped"),
        JobCommands.CreateHistory(parts));

    private static Command CreateLs(SharedArguments parts)
    {
        var stack = parts.OfStack("Only show schedules of this stack");
        return SharedArguments.List("List the schedules of jobs, with their next and last runs").With(stack).Shows(parts, canWatch: true).Does(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.With(ApiPathBuilder.Of("jobs"), ("stack", session.Get(stack)), ("scheduled", "true")),
            () => new ListCommandDefinition<JobItem>(Shape(), ApiJsonContext.Default.ListResponseJobItem, ApiJsonContext.Default.WatchEventJobItem),
            ct));
    }

    private static TableDefinition<JobItem> Shape() => new(
        ApiJsonContext.Default.JobItem,
        job => job.Id.ToString(),
        job => job.FullName,
        [
            new("NAME", (job, _) => job.FullName),
            new("SCHEDULE", (job, _) => job.Schedule ?? ""),
            new("TIME ZONE", (job, _) => job.TimeZone ?? ""),
            new("NEXT RUN", (job, _) => NextOf(job)),
            new("LAST RUN", (job, cell) => job.LastRun is { } run ? AgeFormatter.Ago(cell.Now, run.StartedAt ?? run.CreatedAt) : ""),
            new("LAST RESULT", (job, cell) => job.LastRun is { } run ? cell.Cut($"{run.State}".ToLowerInvariant() + (run.Reason is null ? "" : $": {run.Reason}"), 60) : ""),
        ],
        JobTableDefinition.Filters);

    private static string NextOf(JobItem job) =>
        job.IsSuspended ? "suspended" : job.NextRun is { } next ? $"{next:yyyy-MM-dd HH:mm zzz}{ClockChange(job)}" : "";

    private static string ClockChange(JobItem job) => job.ClockChangeRuns is [var first, ..] runs
        ? string.Create(CultureInfo.InvariantCulture, $" (clocks change on {first:d MMM}: runs at {string.Join(", ", runs.Select(r => $"{r:HH:mm}"))})")
        : "";

    private static Command CreateSuspend(SharedArguments parts, string verb, string description)
    {
        var services = SharedArguments.Several(parts.Service());
        return new Command(verb, description).With(services, parts.Common.DryRun)
            .Does(parts, (session, ct) => PerObjectCommandRunner.DoAsync(session, session.Get(services), async service =>
            {
                var job = await session.Api.CallAsync(ApiRequest.Post(session.ChangePath("services", service, verb)), ApiJsonContext.Default.JobItem, ct);
                session.Printer.Line(session.IsDryRun ? $"Would {verb} {job.FullName}." : job.FullName);
                return ExitCode.Ok;
            }, ct));
    }
}
