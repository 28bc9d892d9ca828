using System.Globalization;
using Gantry.Manager.Orchestration.Schedule.Scoring;

namespace Gantry.Manager.Orchestration.Planning.Rebalancing;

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
    public static (MoveGain Gain, string Why)? Evaluate(NodeScore here, NodeScore there, string service)
    {
        if (there.IsTroubled || there.RecentFailures > here.RecentFailures)
            return null;
        if (here.Branches.Zip(there.Branches).FirstOrDefault(level => level.First.Tasks != level.Second.Tasks) is ({ } mine, { } other))
            return CompareSpread(mine, other, service);
        if (here.Wished != there.Wished)
            return ComparePreferences(here, there);
        return here.ServiceTasks == there.ServiceTasks ? CompareLoad(here, there)
            : here.ServiceTasks > there.ServiceTasks ? (new MoveGain(2, here.ServiceTasks - there.ServiceTasks), $"{here.Node} has {here.ServiceTasks + 1} of {service}, {there.Node} {there.ServiceTasks}")
            : null;
    }

    private static (MoveGain, string)? CompareSpread(SpreadGroupTaskCount here, SpreadGroupTaskCount there, string service) => here.Tasks > there.Tasks
        ? (new MoveGain(0, here.Tasks - there.Tasks), $"{here.Property} '{here.Value}' has {here.Tasks + 1} of {service}, '{there.Value}' {there.Tasks}")
        : null;

    private static (MoveGain, string)? ComparePreferences(NodeScore here, NodeScore there) => here.Wished is { } mine && there.Wished is { } other && other > mine
        ? (new MoveGain(1, other - mine), $"{there.Node} has the preference weight {other}, {here.Node} {mine}")
        : null;

    private static (MoveGain, string)? CompareLoad(NodeScore here, NodeScore there)
    {
        var share = here.HeldShareAfter - there.HeldShareAfter;
        if (share >= MinShare)
            return (new MoveGain(3, share), string.Create(CultureInfo.InvariantCulture, $"{here.HeldShareAfter:0%} of {here.Node} is reserved, and only {there.HeldShareAfter:0%} of {there.Node} would be after the move"));
        var tasks = here.Tasks - there.Tasks;
        return tasks >= MinTasks && share > -MinShare
            ? (new MoveGain(4, tasks), $"{here.Node} runs {here.Tasks + 1} tasks, {there.Node} {there.Tasks}")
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
    public int CompareTo(MoveGain other) => Rank != other.Rank ? Rank.CompareTo(other.Rank) : other.Size.CompareTo(Size);
}
