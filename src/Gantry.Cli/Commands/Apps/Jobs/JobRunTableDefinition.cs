using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Jobs;

namespace Gantry.Cli.Commands.Apps.Jobs;

/// <summary>Defines the table that lists job runs.</summary>
internal static class JobRunTableDefinition
{
    public static TableDefinition<JobRun> Create() =>
        new(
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
                new("SCHEDULED", (run, _) =>
                    run.ScheduledFor is { } timestamp ? $"{timestamp:yyyy-MM-dd HH:mm zzz}" : ""
                ),
                new("STARTED", (run, cell) =>
                    run.StartedAt is { } timestamp ? AgeFormatter.FormatAgo(cell.Now, timestamp) : ""
                ),
                new("TOOK", (run, _) =>
                    run is { StartedAt: { } from, FinishedAt: { } to } ? AgeFormatter.FormatShort(to - from) : ""
                ),
                new("REASON", (run, cell) => cell.Truncate(run.Reason ?? "", 60)),
            ],
            new Dictionary<string, FilterKeyDefinition<JobRun>>
            {
                ["state"] = new(run => [$"{run.State}"]),
                ["trigger"] = new(run => [$"{run.Trigger}"]),
            }
        );
}
