using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Tasks;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary>
/// Columns for tasks as in <c>docker service ps</c>: the current task of a slot first, the others below it.
/// </summary>
internal static class TaskTableDefinition
{
    public static TableDefinition<TaskItem> Create() =>
        new(
            ApiJsonContext.Default.TaskItem,
            task => task.Id.ToString(),
            task => task.Name,
            [
                new("ID", (task, cell) => cell.FormatId(task.Id.ToString())),
                new("NAME", (task, cell) => IsOlder(task, cell.Above) ? $@" \_ {task.Name}" : task.Name),
                new("IMAGE", (task, _) => task.Image),
                new("NODE", (task, _) => task.Node ?? ""),
                new("DESIRED STATE", (task, _) => $"{task.Desired}"),
                new("CURRENT STATE", FormatCurrentState),
                new("ERROR", (task, cell) => cell.Truncate(FormatError(task), 60)),
                new("PORTS", (task, _) => string.Join(", ", task.Ports)),
                new("RESTARTS", (task, _) => $"{task.RestartCount}", IsWide: true),
                new("REVISION", (task, _) => $"{task.Revision}", IsWide: true),
                new("OVERRIDES", (task, _) => string.Join("; ", task.Overrides), IsWide: true),
                new(
                    "ADDRESSES",
                    (task, _) => string.Join(", ", task.Observed.Addresses.Select(a => a.Address)),
                    IsWide: true
                ),
                new("CONTAINER", (task, cell) => FormatContainerId(task, cell.IsFull), IsWide: true),
            ],
            new Dictionary<string, FilterKeyDefinition<TaskItem>>
            {
                ["id"] = new(task => [task.Id.ToString()], FilterMatchMode.Beginning),
                ["label"] = new(task => LabelFormatter.GetFilterValues(task.Labels)),
                ["name"] = new(task => [task.Name], FilterMatchMode.Part),
                ["stack"] = new(task => [task.Stack]),
                ["service"] = new(task => [task.Service, $"{task.Stack}_{task.Service}"])
                {
                    Id = task => task.ServiceId.ToString(),
                },
                ["node"] = new(task => [task.Node ?? ""]),
                ["state"] = new(task => [task.State]),
                ["desired-state"] = new(task => [$"{task.Desired}"]),
            }
        )
        {
            Order = Compare,
            OptionalColumns = ["DESIRED STATE", "ID", "IMAGE"],
        };

    private static int Compare(TaskItem a, TaskItem b)
    {
        var byService = string.CompareOrdinal($"{a.Stack}_{a.Service}", $"{b.Stack}_{b.Service}");
        if (byService != 0)
            return byService;
        var bySlot =
            a.Slot != b.Slot ? a.Slot.CompareTo(b.Slot)
            : a.Slot > 0 ? 0
            : string.CompareOrdinal(a.Node, b.Node);
        return bySlot != 0 ? bySlot : GetSortKey(b).CompareTo(GetSortKey(a));

        // After a rollback the task that runs is older than those that failed. Tasks of one commit have the same time.
        static (bool, DateTimeOffset, int, int) GetSortKey(TaskItem task) =>
            (task.Desired <= DesiredTaskState.Running, task.CreatedAt, task.Revision, task.RestartCount);
    }

    private static bool IsOlder(TaskItem task, TaskItem? above) =>
        above is not null
        && above.ServiceId == task.ServiceId
        && above.Slot == task.Slot
        && (task.Slot > 0 || above.Node == task.Node);

    private static string FormatCurrentState(TaskItem task, TableCellContext<TaskItem> cell)
    {
        var state = char.ToUpperInvariant(task.State[0]) + task.State[1..];
        var health =
            task.Observed.State != TaskState.Running
            || task is { LostAt: not null } or { State: TaskItem.Unknown } or { Observed.HasExited: true }
                ? ""
            : task.Observed.IsPaused ? " (paused)"
            : task.Observed.Health switch
            {
                TaskHealth.Starting => " (health: starting)",
                TaskHealth.Healthy => " (healthy)",
                TaskHealth.Unhealthy => " (unhealthy)",
                TaskHealth.None or TaskHealth.Unrecognized => "",
                _ => throw new InvalidOperationException($"Unknown health: {task.Observed.Health}."),
            };
        // Marked as in the list of services: the compose file alone does not tell what runs.
        var overridden = task.Overrides.Count > 0 ? " (overridden)" : "";

        // The time is that of the last known state.
        var age =
            task.State == TaskItem.Unknown
                ? ""
                : $" {AgeFormatter.FormatAgo(cell.Now, task.LostAt ?? task.Observed.StateSince)}";
        return $"{state}{health}{age}{overridden}";
    }

    private static string FormatError(TaskItem task)
    {
        if (task.NodeProblem is { } problem)
            return $"{task.Node}: {problem}";
        var isWell =
            task.Observed
                is { State: TaskState.Ready or TaskState.Complete or TaskState.Shutdown }
                    or { State: TaskState.Running, HasExited: false }
            && !task.Observed.FailedItsCheck;
        if (isWell)
            return task.Observed.LocalRestarts is { } restarts
                ? $"Restart {restarts.Count} after: {restarts.LastExit}"
                : "";
        if (task.Observed.Reason is { Length: > 0 } reason)
            return reason;
        return task.Observed.OomKilled ? "killed: out of memory"
            : task.Observed.ExitCode is { } code ? $"exit code {code}"
            : "";
    }

    private static string FormatContainerId(TaskItem task, bool isFull)
    {
        const int shown = 12;
        var id = task.Observed.ContainerId ?? "";
        return isFull || id.Length <= shown ? id : id[..shown];
    }
}
