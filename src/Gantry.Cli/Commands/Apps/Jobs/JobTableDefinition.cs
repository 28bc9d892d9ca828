using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Jobs;

/// <summary>Defines the table that lists jobs.</summary>
internal static class JobTableDefinition
{
    public static TableDefinition<JobItem> Create() =>
        new(
            ApiJsonContext.Default.JobItem,
            job => job.Id.ToString(),
            job => job.FullName,
            [
                new("NAME", (job, _) => job.FullName),
                new("STATE", (job, _) => job.State),
                new("RUN", (job, _) => job.LastRun is { } run ? $"{run.Number}" : ""),
                new("COMPLETIONS", (job, _) =>
                    job.LastRun is { Wanted: > 0 } run ? $"{run.Succeeded}/{run.Wanted}" : ""
                ),
                new("SCHEDULE", (job, _) => job.Schedule ?? ""),
                new("STARTED", (job, cell) =>
                    job.LastRun is { } run ? AgeFormatter.FormatAgo(cell.Now, run.StartedAt ?? run.CreatedAt) : ""
                ),
                new("REASON", (job, cell) => cell.Truncate(job.LastRun?.Reason ?? "", 60)),
            ],
            Filters
        );

    public static Dictionary<string, FilterKeyDefinition<JobItem>> Filters =>
        new()
        {
            ["label"] = new(job => LabelFormatter.GetFilterValues(job.Labels)),
            ["name"] = new(job => [job.FullName, job.Name], FilterMatchMode.Part),
            ["stack"] = new(job => [job.Stack]),
            ["state"] = new(job => [job.State]),
        };
}
