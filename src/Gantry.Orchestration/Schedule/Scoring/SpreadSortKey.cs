namespace Gantry.Orchestration.Schedule.Scoring;

/// <summary>
/// Orders by fewest tasks of the service, then fewest recent failures, then largest free share, then fewest tasks in
/// total, then whether the node has the image, in one number: lower is better.
/// </summary>
internal static class SpreadSortKey
{
    private const int MaxServiceTasks = (1 << 15) - 1;
    private const int MaxFailures = (1 << 4) - 1;
    private const int MaxTasks = (1 << 20) - 1;

    public static ulong Compute(int serviceTasks, int failures, int share, int tasks, bool lacksImage) =>
        ((ulong)Math.Clamp(serviceTasks, 0, MaxServiceTasks) << 46)
        | ((ulong)Math.Min(failures, MaxFailures) << 42)
        | ((ulong)share << 21)
        | ((ulong)Math.Clamp(tasks, 0, MaxTasks) << 1)
        | (lacksImage ? 1UL : 0);
}
