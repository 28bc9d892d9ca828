using System.Collections.ObjectModel;
using Gantry.Model.Ids;
using Gantry.Model.Json;
using Gantry.Model.Tasks;

namespace Gantry.Model.Api;

/// <summary>A task as returned by the API.</summary>
/// <param name="Node">The node's name; null while none is assigned.</param>
/// <param name="Desired">Shutdown for a task that has ended or was replaced.</param>
/// <param name="State">
/// The short form: <c>pending preparing ready starting running lost complete failed shutdown orphaned</c>.
/// </param>
/// <param name="Observed">Everything known about the run.</param>
public sealed record TaskItem(
    TaskId Id,
    string Name,
    string Stack,
    string Service,
    ServiceId ServiceId,
    int Slot,
    int Revision,
    string Image,
    string? Node,
    DesiredTaskState Desired,
    string State,
    bool InService,
    int RestartCount,
    IReadOnlyList<string> Ports,
    DateTimeOffset CreatedAt,
    ObservedTaskStatus Observed
)
{
    /// <summary>The state of a task whose node does not report it.</summary>
    public const string Unknown = "unknown";

    /// <summary>
    /// What <c>scale</c> and <c>update</c> changed in its service since the deploy, one sentence each; empty once the
    /// task is being stopped.
    /// </summary>
    public IReadOnlyList<string> Overrides
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>When the task starts, if failures of its predecessors delay it; otherwise null.</summary>
    public DateTimeOffset? RestartsAt { get; init; }

    /// <summary>When the task was given up because its node was lost. Null when it is not lost, or has ended.</summary>
    public DateTimeOffset? LostAt { get; init; }

    /// <summary>
    /// Why there are no current reports about the task: the problem of its node. Null while the node is reachable, or
    /// when the task has ended.
    /// </summary>
    public string? NodeProblem { get; init; }

    /// <summary>Those of its service and its container.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}
