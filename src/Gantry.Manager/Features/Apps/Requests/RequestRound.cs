using Gantry.Model.Ingress;

namespace Gantry.Manager.Features.Apps.Requests;

/// <summary>The requests to the tasks of an update that have ended since the last reading.</summary>
/// <param name="New">Those to the new tasks, by group of visitors.</param>
/// <param name="Old">Those to the old tasks, by the same groups.</param>
internal sealed record RequestRound(DateTimeOffset At, IReadOnlyList<RequestCount> New, IReadOnlyList<RequestCount> Old)
{
    public RequestCount NewTotal { get; } = RequestCount.Sum(New);

    public RequestCount OldTotal { get; } = RequestCount.Sum(Old);

    /// <summary>All requests so far to the new tasks that have answered none.</summary>
    public long Unanswered { get; init; }

    /// <summary>A node has not sent its counts in time, as on a busy machine.</summary>
    public bool IsIncomplete { get; init; }
}
