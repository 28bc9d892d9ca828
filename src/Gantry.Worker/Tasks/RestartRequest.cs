using Gantry.Model.Tasks;
using Gantry.Wire;

namespace Gantry.Worker.Tasks;

/// <summary>A worker's request to restart a container. It travels in the task's status, and the answer in its assignment.</summary>
internal sealed class RestartRequest(DateTimeOffset at, TimeProvider time)
{
    /// <summary>A manager that sends heartbeats may still be unable to answer, for example on a full disk.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    /// <summary>An older answer does not count: the task may have been replaced since.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly long _sentAt = time.GetTimestamp();

    /// <inheritdoc cref="ObservedTaskStatus.RestartRequestedAt"/>
    public DateTimeOffset At => at;

    public bool IsOverdue => time.GetElapsedTime(_sentAt) >= AnswerTimeout;

    public bool IsExpired => time.GetElapsedTime(_sentAt) >= Lifetime;

    public RestartAction? FindAnswer(AssignedTask task) =>
        task.RestartVerdict is { } verdict && verdict.RequestedAt == At ? verdict.Action : null;
}
