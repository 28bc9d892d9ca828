using Gantry.Model.Ids;

namespace Gantry.Wire;

/// <summary>The task that wrote a log. It is kept with the log, which outlives the task's record.</summary>
/// <param name="StackCreatedAt">Tells the stack from earlier and later ones of the same name.</param>
/// <param name="Slot">0 for a global service.</param>
/// <param name="Run">The number of the job's run; 0 for other services.</param>
public sealed record LogOwner(
    string Stack,
    DateTimeOffset StackCreatedAt,
    string Service,
    ServiceId ServiceId,
    TaskId TaskId,
    int Slot,
    int Run
)
{
    /// <summary>The same for all tasks of a service, and usable as a file name.</summary>
    public string ServiceKey =>
        $"{Uri.EscapeDataString(Stack)},{StackCreatedAt.UtcTicks},{Uri.EscapeDataString(Service)}";

    /// <returns>Null if the manager is of a version that does not identify the stack.</returns>
    public static LogOwner? FromTask(AssignedTask task) =>
        task.StackCreatedAt is { } createdAt
            ? new(task.Stack, createdAt, task.Service, task.ServiceId, task.Id, task.Slot, task.Run ?? 0)
            : null;

    /// <returns>Null unless the text is a result of <see cref="Format"/>.</returns>
    public static LogOwner? Parse(string text) =>
        text.Split(',', '/')
            is [var stack, var created, var service, var serviceText, var taskText, var slotText, var runText]
        && ParseTicks(created) is { } createdAt
        && RandomId.TryParse(serviceText, out var serviceId)
        && RandomId.TryParse(taskText, out var taskId)
        && int.TryParse(slotText, out var slot)
        && int.TryParse(runText, out var run)
            ? new(
                Uri.UnescapeDataString(stack),
                createdAt,
                Uri.UnescapeDataString(service),
                new ServiceId(serviceId),
                new TaskId(taskId),
                slot,
                run
            )
            : null;

    /// <returns>Null unless the text is the <see cref="DateTimeOffset.UtcTicks"/> of a time.</returns>
    public static DateTimeOffset? ParseTicks(string text) =>
        long.TryParse(text, out var ticks) && ticks >= 0 && ticks <= DateTimeOffset.MaxValue.UtcTicks
            ? new DateTimeOffset(ticks, TimeSpan.Zero)
            : null;

    /// <summary>Returns the value of the container's label, which is also the start of the kept log's path.</summary>
    public string Format() => $"{ServiceKey}/{ServiceId},{TaskId},{Slot},{Run}";

    /// <summary>Returns the name under which the task was listed.</summary>
    public string GetTaskName(string node) => Slot > 0 ? $"{Stack}_{Service}.{Slot}" : $"{Stack}_{Service}.{node}";
}
