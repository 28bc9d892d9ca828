namespace Gantry.Manager.Orchestration.Schedule.Filters;

/// <summary>Requires the GPUs and generic resources that a task reserves to be free.</summary>
internal static class DiscreteResourceFilter
{
    public static bool Passes(in CandidateNode candidate)
    {
        foreach (var need in candidate.Query.Request.Counted)
        {
            if (IsMissing(candidate, need))
                return false;
        }

        return true;
    }

    public static int RefusingFilters(in CandidateNode candidate)
    {
        var refusing = 0;
        foreach (var need in candidate.Query.Request.Counted)
            refusing |= IsMissing(candidate, need) ? 1 << (int)FilterOf(need) : 0;
        return refusing;
    }

    /// <summary>One entry per resource of which too few are free.</summary>
    public static IEnumerable<(NodeFilterKind Filter, string Reason, string Change)> Refusals(CandidateNode candidate)
    {
        var facts = candidate.Load.Node.Facts;
        foreach (var need in candidate.Query.Request.Counted.Where(need => IsMissing(candidate, need)))
        {
            var (needed, free, all) = (need.AmountOn(facts), Math.Max(0, FreeOf(candidate, need) ?? 0), need.CapacityOf(facts) ?? 0);
            yield return (
                FilterOf(need),
                $"{need.Name}: needs {needed}, {free} of {all} free",
                free > 0 ? $"reserve at most {need.Words(free)}" : all >= needed ? $"free {need.Words(needed)}" : need.ToAdd(needed));
        }
    }

    private static NodeFilterKind FilterOf(DiscreteResource need) => need.IsGpu ? NodeFilterKind.Gpu : NodeFilterKind.Generic;

    private static bool IsMissing(in CandidateNode candidate, DiscreteResource need) =>
        FreeOf(candidate, need) is { } free && need.AmountOn(candidate.Load.Node.Facts) > free;

    private static long? FreeOf(in CandidateNode candidate, DiscreteResource need) => candidate.Load.Counted.FreeOf(need, candidate.Slot?.Replaces ?? []);
}
