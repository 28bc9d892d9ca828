using Gantry.Model.Ids;
using Gantry.Model.Tasks;

namespace Gantry.Wire;

/// <summary>Selects tasks of one stack, whose logs are to be read. A member that is null selects all.</summary>
/// <param name="StackCreatedAt">Excludes removed stacks of the same name, which may have had other users.</param>
public sealed record LogSelector(string Stack, DateTimeOffset StackCreatedAt)
{
    public string? Service { get; init; }

    /// <summary>Needed with <see cref="Run"/>: a job that is removed and added again counts its runs anew.</summary>
    public ServiceId? ServiceId { get; init; }

    public int? Run { get; init; }

    /// <summary>The ID of a task, or its beginning.</summary>
    public string? TaskPrefix { get; init; }

    public bool Matches(LogOwner owner) =>
        (owner.Stack, owner.StackCreatedAt) == (Stack, StackCreatedAt)
        && Matches(owner.Service, owner.ServiceId, owner.Run, owner.TaskId);

    /// <param name="task">A task of the stack.</param>
    public bool Matches(ServiceTask task) => Matches(task.Service, task.ServiceId, task.Run, task.Id);

    private bool Matches(string service, ServiceId serviceId, int? run, TaskId task) =>
        (Service ?? service, ServiceId ?? serviceId, Run ?? run) == (service, serviceId, run)
        && (TaskPrefix is null || task.ToString().StartsWith(TaskPrefix, StringComparison.Ordinal));
}
