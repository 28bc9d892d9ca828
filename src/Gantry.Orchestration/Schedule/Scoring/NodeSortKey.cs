using Gantry.Model.Services;

namespace Gantry.Orchestration.Schedule.Scoring;

/// <summary>Rates a fitting node within its spread branch with one number: lower is better.</summary>
internal static class NodeSortKey
{
    /// <summary>
    /// A node on which this revision recently failed this often is ranked after all others (source: swarmkit scheduler,
    /// maxFailures 5 in monitorFailures 5 min).
    /// </summary>
    public const int FailureThreshold = 5;

    /// <summary>The bit set in the key of such a node; no strategy uses it.</summary>
    public const ulong FailingNodeBit = 1UL << 63;

    public static ulong Compute(in CandidateNode candidate)
    {
        var (load, query) = (candidate.Load, candidate.Query);
        var released = candidate.Vacated.Amount;
        var tasks = load.Tasks - candidate.Vacated.Tasks;
        var failures = candidate.Failures;
        var lacksImage = query.IsImageMissing(candidate.Index);
        var key = query.Strategy switch
        {
            SchedulingStrategy.Spread or SchedulingStrategy.Unrecognized => SpreadSortKey.Compute(
                candidate.ServiceTasks,
                failures,
                load.GetReservedShare(released),
                tasks,
                lacksImage
            ),
            SchedulingStrategy.Binpack => BinpackSortKey.Compute(
                ReservedShare.Compute(load.Held - released + query.Need, load.Capacity),
                tasks,
                failures,
                lacksImage
            ),
            SchedulingStrategy.RoundRobin => 0UL,
            SchedulingStrategy.Epvm => MarginalPlacementCost
                .Compute(load, query.Need, released, tasks)
                .ToKey(failures, lacksImage),
            _ => throw new ArgumentOutOfRangeException(
                nameof(candidate),
                query.Strategy,
                "No such scheduling strategy."
            ),
        };
        return failures >= FailureThreshold ? key | FailingNodeBit : key;
    }
}
