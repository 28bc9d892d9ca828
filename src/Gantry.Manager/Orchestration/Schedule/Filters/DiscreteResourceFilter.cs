namespace Gantry.Manager.Orchestration.Schedule.Filters;

/// <summary>Requires the GPUs and generic resources that a task reserves to be free.</summary>
internal static class DiscreteResourceFilter
{
    public static bool Accepts(in CandidateNode candidate)
    {
        foreach (var need in candidate.Query.Request.Counted)
        {
            if (IsMissing(candidate, need))
                return false;
        }

        return true;
    }

    public static int GetFailedFilters(in CandidateNode candidate)
    {
        var refusing = 0;
        foreach (var need in candidate.Query.Request.Counted)
            refusing |= IsMissing(candidate, need) ? 1 << (int)GetFilterKind(need) : 0;
        return refusing;
    }

    /// <summary>One entry per resource of which too few are free.</summary>
    public static IEnumerable<(NodeFilterKind Filter, string Reason, string Change)> GetRejections(CandidateNode candidate)
    {
        var facts = candidate.Load.Node.Facts;
        foreach (var need in candidate.Query.Request.Counted.Where(need => IsMissing(candidate, need)))
        {
            var (needed, free, all) = (need.GetRequiredAmount(facts), Math.Max(0, CountFree(candidate, need) ?? 0), need.GetCapacity(facts) ?? 0);
            yield return (
                GetFilterKind(need),
                $"{need.Name}: needs {needed}, {free} of {all} free",
                free > 0 ? $"reserve at most {need.FormatAmount(free)}" : all >= needed ? $"free {need.FormatAmount(needed)}" : need.ToAdd(needed));
        }
    }

    private static NodeFilterKind GetFilterKind(DiscreteResource need) => need.IsGpu ? NodeFilterKind.Gpu : NodeFilterKind.Generic;

    private static bool IsMissing(in CandidateNode candidate, DiscreteResource need) =>
        CountFree(candidate, need) is { } free && need.GetRequiredAmount(candidate.Load.Node.Facts) > free;

    private static long? CountFree(in CandidateNode candidate, DiscreteResource need) => candidate.Load.Counted.CountFree(need, candidate.Slot?.Replaces ?? []);
}
