using Gantry.Model.Ids;
using Gantry.Wire;

namespace Gantry.Benchmarks.Servers;

/// <summary>The part of <see cref="Assignments"/> that a simulated worker reads.</summary>
internal sealed record SimulatedAssignments(long Term, long Version)
{
    public IReadOnlyList<AssignedTask> Tasks
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<TaskId> Gone
    {
        get;
        init => field = value ?? [];
    } = [];
}
