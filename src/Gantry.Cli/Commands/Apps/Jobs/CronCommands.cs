using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Jobs;

/// <summary><c>gantry cron …</c></summary>
internal static class CronCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("cron", "Manage the schedules of jobs").With(
            CreateLs(shared),
            JobCommands.CreateRun(
                shared,
                "trigger",
                "Run a scheduled job now, independently of its schedule, and wait until it has finished"
            ),
            CreateSuspend(
                shared,
                "suspend",
                JobApi.Suspend,
                "Suspend the schedules of one or more jobs, until you resume them with 'gantry cron resume'"
            ),
            CreateSuspend(
                shared,
                "resume",
                JobApi.Resume,
                "Resume the suspended schedules of one or more jobs. Runs that were missed in the meantime are skipped"
            )
        );

    private static Command CreateLs(SharedArguments shared)
    {
        var stack = shared.CreateStackFilter("Only show schedules of this stack");
        return SharedArguments
            .CreateListCommand("List the schedules of jobs, with their next and last runs")
            .With(stack)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(
                    JobApi.List.WithQuery("stack", context.Get(stack)).WithQuery("scheduled", true),
                    DefineTable,
                    ct
                )
            );
    }

    private static TableDefinition<JobItem> DefineTable() =>
        new(
            ApiJsonContext.Default.JobItem,
            job => job.Id.ToString(),
            job => job.FullName,
            [
                new("NAME", (job, _) => job.FullName),
                new("SCHEDULE", (job, _) => job.Schedule ?? ""),
                new("TIME ZONE", (job, _) => job.TimeZone ?? ""),
                new("NEXT RUN", (job, _) => FormatNextRun(job)),
                new("LAST RUN", (job, cell) =>
                    job.LastRun is { } run ? AgeFormatter.FormatAgo(cell.Now, run.StartedAt ?? run.CreatedAt) : ""
                ),
                new("LAST RESULT", (job, cell) => job.State == JobItem.Stalled ? job.State
                    : job.LastRun is { } run
                        ? cell.Truncate(
                            $"{run.State}".ToLowerInvariant() + (run.Reason is null ? "" : $": {run.Reason}"),
                            60
                        )
                    : ""),
            ],
            JobTableDefinition.Filters
        );

    private static string FormatNextRun(JobItem job) =>
        job.IsSuspended ? "suspended"
        : job.NextRun is { } next ? $"{next:yyyy-MM-dd HH:mm zzz}{DescribeClockChange(job)}"
        : "";

    private static string DescribeClockChange(JobItem job) =>
        job.ClockChangeRuns is [var first, ..] runs
            ? string.Create(
                CultureInfo.InvariantCulture,
                $" (clocks change on {first:d MMM}: runs at {string.Join(", ", runs.Select(r => $"{r:HH:mm}"))})"
            )
            : "";

    private static Command CreateSuspend(
        SharedArguments shared,
        string verb,
        ApiRoute<JobItem> route,
        string description
    )
    {
        var services = SharedArguments.ToVariadic(shared.CreateServiceArgument());
        return new Command(verb, description)
            .With(services, shared.Common.DryRun)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(services),
                    async service =>
                    {
                        var job = await context.ChangeAsync(route.Bind(service), ct);
                        context.Printer.WriteLine(context.IsDryRun ? $"Would {verb} {job.FullName}." : job.FullName);
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }
}
