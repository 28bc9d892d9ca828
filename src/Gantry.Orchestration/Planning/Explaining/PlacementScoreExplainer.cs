using System.Globalization;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Schedule.Scoring;

namespace Gantry.Orchestration.Planning.Explaining;

/// <summary>
/// The score table that explains where a task was placed: the nodes that fit, best first, then a few that do not.
/// </summary>
internal static class PlacementScoreExplainer
{
    private const int MaxScoredNodes = 10;
    private const int MaxRejectedNodes = 10;

    public static List<NodeFitResult> Explain(NodeRanking ranking, ServiceTask task)
    {
        var own = ranking.Scores.FirstOrDefault(s => s.NodeId == task.NodeId);
        var shown = ranking.Scores.Take(MaxScoredNodes).ToList();
        if (own is not null && !shown.Contains(own))
            shown.Add(own);
        var rejecting = TaskExplainer
            .ToNodeResults(ranking.Refusals.OrderBy(r => r.NodeId == task.NodeId ? 0 : 1))
            .Take(MaxRejectedNodes);
        return [.. shown.Select(s => ToFitResult(s, ranking.Strategy, task)), .. rejecting];
    }

    private static NodeFitResult ToFitResult(NodeScore score, SchedulingStrategy strategy, ServiceTask task) =>
        new(score.Node, true, []) { HasTask = score.NodeId == task.NodeId, Score = [.. GetDetails(score, strategy)] };

    private static IEnumerable<ExplanationDetail> GetDetails(NodeScore score, SchedulingStrategy strategy)
    {
        foreach (var branch in score.Branches)
            yield return new ExplanationDetail(
                branch.Property,
                $"{(branch.Value.Length > 0 ? branch.Value : "-")}: {branch.Tasks}"
            );
        if (score.Wished is { } preferenceScore)
            yield return new ExplanationDetail("wished", FormatNumber(preferenceScore));
        var failures = new ExplanationDetail(
            "failures",
            score.IsAvoided ? $"{score.RecentFailures}, avoided" : FormatNumber(score.RecentFailures)
        );
        IEnumerable<ExplanationDetail> own = strategy switch
        {
            SchedulingStrategy.Spread or SchedulingStrategy.Unrecognized =>
            [
                new("of service", FormatNumber(score.ServiceTasks)),
                failures,
                new("reserved", FormatShare(score.ReservedShare)),
                new("tasks", FormatNumber(score.Tasks)),
            ],
            SchedulingStrategy.Binpack =>
            [
                new("reserved with it", FormatShare(score.HeldShareAfter)),
                new("tasks", FormatNumber(score.Tasks)),
                failures,
            ],
            SchedulingStrategy.RoundRobin => [new("turn", FormatNumber(score.Turn ?? 0)), failures],
            SchedulingStrategy.Epvm =>
            [
                new("memory cost", FormatCost(score.Epvm?.Memory)),
                new("cpu cost", FormatCost(score.Epvm?.Cpu)),
                new("cost", FormatCost(score.Epvm?.Total)),
                failures,
            ],
            _ => throw new ArgumentOutOfRangeException(nameof(strategy), strategy, "No such strategy."),
        };
        foreach (var detail in own)
            yield return detail;
        yield return new ExplanationDetail("image", score.HasImage ? "here" : "-");
    }

    private static string FormatNumber(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string FormatShare(double share) =>
        string.Create(CultureInfo.InvariantCulture, $"{share * 100:0.#} %");

    private static string FormatCost(double? cost) => (cost ?? 0).ToString("0.0000", CultureInfo.InvariantCulture);
}
