using System.Globalization;
using Gantry.Orchestration.Schedule.Scoring;

namespace Gantry.Orchestration.Planning.Rebalancing;

/// <summary>
/// Decides whether a task would be better off on another node by enough. The gain must outweigh the cost of a move (a
/// stop, a start, a cold cache), and the next check must not reverse it. Both scores are computed without the task on
/// the node.
/// </summary>
internal static class TaskMoveEvaluator
{
    /// <summary>Share of a node's capacity.</summary>
    private const double MinShare = 0.1;

    private const int MinTasks = 2;

    /// <returns>Null when the task should stay where it is.</returns>
    public static (MoveGain Gain, string Why)? Evaluate(NodeScore source, NodeScore target, string service)
    {
        if (target.IsAvoided || target.RecentFailures > source.RecentFailures)
            return null;
        if (
            source.Branches.Zip(target.Branches).FirstOrDefault(level => level.First.Tasks != level.Second.Tasks) is
            ({ } mine, { } other)
        )
            return CompareSpread(mine, other, service);
        if (source.Wished != target.Wished)
            return ComparePreferences(source, target);
        return source.ServiceTasks == target.ServiceTasks ? CompareLoad(source, target)
            : source.ServiceTasks > target.ServiceTasks
                ? (
                    new MoveGain(2, source.ServiceTasks - target.ServiceTasks),
                    $"{source.Node} has {source.ServiceTasks + 1} of {service}, {target.Node} {target.ServiceTasks}"
                )
            : null;
    }

    private static (MoveGain, string)? CompareSpread(
        SpreadGroupTaskCount source,
        SpreadGroupTaskCount target,
        string service
    ) =>
        source.Tasks > target.Tasks
            ? (
                new MoveGain(0, source.Tasks - target.Tasks),
                $"{source.Property} '{source.Value}' has {source.Tasks + 1} of {service}, '{target.Value}' {target.Tasks}"
            )
            : null;

    private static (MoveGain, string)? ComparePreferences(NodeScore source, NodeScore target) =>
        source.Wished is { } mine && target.Wished is { } other && other > mine
            ? (new MoveGain(1, other - mine), $"{target.Node} has the preference weight {other}, {source.Node} {mine}")
            : null;

    private static (MoveGain, string)? CompareLoad(NodeScore source, NodeScore target)
    {
        var share = source.HeldShareAfter - target.HeldShareAfter;
        if (share >= MinShare)
            return (
                new MoveGain(3, share),
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{source.HeldShareAfter:0%} of {source.Node} is reserved, and only {target.HeldShareAfter:0%} of {target.Node} would be after the move"
                )
            );
        var tasks = source.Tasks - target.Tasks;
        return tasks >= MinTasks && share > -MinShare
            ? (new MoveGain(4, tasks), $"{source.Node} runs {source.Tasks + 1} tasks, {target.Node} {target.Tasks}")
            : null;
    }
}

/// <summary>The gain of a move: compared by rank first (the lowest matters most), then by size.</summary>
/// <param name="Rank">
/// 0: spread over the properties that the file names; 1: its preferences; 2: the service's own spread; 3: reserved
/// share; 4: tasks.
/// </param>
internal readonly record struct MoveGain(int Rank, double Size) : IComparable<MoveGain>
{
    /// <summary>Sorts greater gains first.</summary>
    public int CompareTo(MoveGain other) =>
        Rank != other.Rank ? Rank.CompareTo(other.Rank) : other.Size.CompareTo(Size);
}
