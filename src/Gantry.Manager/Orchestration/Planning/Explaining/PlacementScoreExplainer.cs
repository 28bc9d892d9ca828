using System.Globalization;
using Gantry.Manager.Orchestration.Schedule;
using Gantry.Manager.Orchestration.Schedule.Scoring;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Planning.Explaining;

/// <summary>The score table that explains where a task was placed: the nodes that fit, best first, then a few that do not.</summary>
internal static class PlacementScoreExplainer
{
    private const int MostScored = 10;
    private const int MostRefusing = 10;

    public static List<NodeFitResult> Of(NodeRanking survey, ServiceTask task)
    {
        var own = survey.Scores.FirstOrDefault(s => s.NodeId == task.NodeId);
        var shown = survey.Scores.Take(MostScored).ToList();
        if (own is not null && !shown.Contains(own))
            shown.Add(own);
        var refusing = TaskExplainer.NodesOf(survey.Refusals.OrderBy(r => r.NodeId == task.NodeId ? 0 : 1)).Take(MostRefusing);
        return [.. shown.Select(s => Scored(s, survey.Strategy, task)), .. refusing];
    }

    private static NodeFitResult Scored(NodeScore score, SchedulingStrategy strategy, ServiceTask task) =>
        new(score.Node, true, []) { HasTask = score.NodeId == task.NodeId, Score = [.. Facts(score, strategy)] };

    private static IEnumerable<ExplanationDetail> Facts(NodeScore score, SchedulingStrategy strategy)
    {
        foreach (var branch in score.Branches)
            yield return new ExplanationDetail(branch.Property, $"{(branch.Value.Length > 0 ? branch.Value : "-")}: {branch.Tasks}");
        if (score.Wished is { } wished)
            yield return new ExplanationDetail("wished", Number(wished));
        var failures = new ExplanationDetail("failures", score.IsTroubled ? $"{score.RecentFailures}, avoided" : Number(score.RecentFailures));
        IEnumerable<ExplanationDetail> own = strategy switch
        {
            SchedulingStrategy.Spread or SchedulingStrategy.Unrecognized =>
                [new("of service", Number(score.ServiceTasks)), failures, new("reserved", Share(score.ReservedShare)), new("tasks", Number(score.Tasks))],
            SchedulingStrategy.Binpack => [new("reserved with it", Share(score.HeldShareAfter)), new("tasks", Number(score.Tasks)), failures],
            SchedulingStrategy.RoundRobin => [new("turn", Number(score.Turn ?? 0)), failures],
            SchedulingStrategy.Epvm =>
                [new("memory cost", Cost(score.Epvm?.Memory)), new("cpu cost", Cost(score.Epvm?.Cpu)), new("cost", Cost(score.Epvm?.Total)), failures],
            _ => throw new ArgumentOutOfRangeException(nameof(strategy), strategy, "No such strategy."),
        };
        foreach (var fact in own)
            yield return fact;
        yield return new ExplanationDetail("image", score.HasImage ? "here" : "-");
    }

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Share(double share) => string.Create(CultureInfo.InvariantCulture, $"{share * 100:0.#} %");

    private static string Cost(double? cost) => (cost ?? 0).ToString("0.0000", CultureInfo.InvariantCulture);
}
