namespace Gantry.Orchestration.Schedule.Scoring;

/// <summary>
/// Orders by fullest with the task included, then most tasks (so that it also packs when nothing is reserved), then
/// fewest recent failures, in one number: lower is better.
/// </summary>
internal static class BinpackSortKey
{
    private const int MaxFailures = (1 << 4) - 1;
    private const int MaxTasks = (1 << 20) - 1;

    public static ulong Compute(int shareAfter, int tasks, int failures, bool lacksImage) =>
        ((ulong)(ReservedShare.MaxValue - shareAfter) << 25)
        | ((ulong)(MaxTasks - Math.Clamp(tasks, 0, MaxTasks)) << 5)
        | ((ulong)Math.Min(failures, MaxFailures) << 1)
        | (lacksImage ? 1UL : 0);
}
