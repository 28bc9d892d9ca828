using Gantry.Model.Ids;
using Gantry.Orchestration.Schedule.Filters;

namespace Gantry.Orchestration.Schedule;

/// <summary>Why a node was rejected for a task.</summary>
/// <param name="Reason">
/// The reason with the relevant numbers, for example <c>memory: needs 512 MiB, 300 MiB of 2 GiB free</c>.
/// </param>
/// <param name="Change">What would satisfy this filter, for example <c>reserve at most 300 MiB of memory</c>.</param>
internal sealed record PlacementRejection(
    NodeId NodeId,
    string Node,
    NodeFilterKind Filter,
    string Reason,
    string Change
)
{
    public override string ToString() => $"{Node}: {Reason}";
}
