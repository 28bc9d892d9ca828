using Gantry.Model.Ids;
using Gantry.Model.Tasks;

namespace Gantry.Worker.ProjectFiles;

/// <summary>Whether the project files of a task let it start.</summary>
/// <param name="WaitReason">For display; null if it need not wait.</param>
internal sealed record StartCheck(string? WaitReason = null)
{
    /// <inheritdoc cref="ObservedTaskStatus.AwaitedTasks"/>
    public IReadOnlyList<TaskId>? AwaitedTasks { get; init; }

    /// <summary>Why the task fails; null if it does not.</summary>
    public string? Failure { get; init; }

    public IReadOnlyList<string> Warnings { get; init; } = [];
}
