using Gantry.Model.Services;

namespace Gantry.Manager.Schedule.Scoring;

/// <summary>Rates a fitting node within its spread branch with one number: lower is better.</summary>
internal static class NodeSortKey
{
    /// <summary>
    /// A node on which this revision recently failed this often is ranked after all others (source: swarmkit scheduler,
    /// maxFailures 5 in monitorFailures 5 min).
    /// </summary>
    public const int TroublingFailures = 5;

    /// <summary>The bit set in the key of such a node; no strategy uses it.</summary>
    public const ulong Troubled = 1UL << 63;

    public static ulong Of(in CandidateNode candidate)
    {
        var (load, query) = (candidate.Load, candidate.Query);
        var credit = candidate.Vacated.Amount;
        var tasks = load.Tasks - candidate.Vacated.Tasks;
        var failures = candidate.Failures;
        var lacksImage = query.LacksImage(candidate.Index);
        var key = query.Strategy switch
        {
            SchedulingStrategy.Spread or SchedulingStrategy.Unrecognized =>
                SpreadSortKey.Of(candidate.ServiceTasks, failures, load.Share(credit), tasks, lacksImage),
            SchedulingStrategy.Binpack =>
                BinpackSortKey.Of(ReservedShare.Of(load.Held - credit + query.Need, load.Capacity), tasks, failures, lacksImage),
            SchedulingStrategy.RoundRobin => 0UL,
            SchedulingStrategy.Epvm => MarginalPlacementCost.Of(load, query.Need, credit, tasks).ToKey(failures, lacksImage),
            _ => throw new ArgumentOutOfRangeException(nameof(candidate), query.Strategy, "No such scheduling strategy."),
        };
        return failures >= TroublingFailures ? key | Troubled : key;
    }
}

/// <summary>
/// Orders by fullest with the task included, then most tasks (so that it also packs when nothing is reserved), then
/// fewest recent failures, in one number: lower is better.
/// </summary>
internal static class BinpackSortKey
{
    private const int MostFailures = (1 << 4) - 1;
    private const int MostTasks = (1 << 20) - 1;

    public static ulong Of(int shareAfter, int tasks, int failures, bool lacksImage) =>
        ((ulong)(ReservedShare.Most - shareAfter) << 25)
        | ((ulong)(MostTasks - Math.Clamp(tasks, 0, MostTasks)) << 5)
        | ((ulong)Math.Min(failures, MostFailures) << 1)
        | (lacksImage ? 1UL : 0);
}

/// <summary>
/// Orders by fewest tasks of the service, then fewest recent failures, then largest free share, then fewest tasks in
/// total, then whether the node has the image, in one number: lower is better.
/// </summary>
internal static class SpreadSortKey
{
    private const int MostServiceTasks = (1 << 15) - 1;
    private const int MostFailures = (1 << 4) - 1;
    private const int MostTasks = (1 << 20) - 1;

    public static ulong Of(int serviceTasks, int failures, int share, int tasks, bool lacksImage) =>
        ((ulong)Math.Clamp(serviceTasks, 0, MostServiceTasks) << 46)
        | ((ulong)Math.Min(failures, MostFailures) << 42)
        | ((ulong)share << 21)
        | ((ulong)Math.Clamp(tasks, 0, MostTasks) << 1)
        | (lacksImage ? 1UL : 0);
}
