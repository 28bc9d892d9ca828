namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>Requires the GPUs and generic resources that a task reserves to be free.</summary>
internal static class DiscreteResourceFilter
{
    public static int GetFailedFilters(in CandidateNode candidate)
    {
        var failedFilters = 0;
        foreach (var required in candidate.Query.Request.Counted)
            failedFilters |= IsMissing(candidate, required) ? 1 << (int)GetFilterKind(required) : 0;
        return failedFilters;
    }

    /// <summary>One entry per resource of which too few are free.</summary>
    public static IEnumerable<(NodeFilterKind Filter, string Reason, string Change)> GetRejections(
        CandidateNode candidate
    )
    {
        var properties = candidate.Load.Node.Facts;
        foreach (var required in candidate.Query.Request.Counted.Where(required => IsMissing(candidate, required)))
        {
            var (needed, free, all) = (
                required.GetRequiredAmount(properties),
                Math.Max(0, CountFree(candidate, required) ?? 0),
                required.GetCapacity(properties) ?? 0
            );
            yield return (
                GetFilterKind(required),
                $"{required.Name}: needs {needed}, {free} of {all} free",
                free > 0 ? $"reserve at most {required.FormatAmount(free)}"
                : all >= needed ? $"free {required.FormatAmount(needed)}"
                : required.ToAdd(needed)
            );
        }
    }

    private static NodeFilterKind GetFilterKind(DiscreteResource required) =>
        required.IsGpu ? NodeFilterKind.Gpu : NodeFilterKind.Generic;

    private static bool IsMissing(in CandidateNode candidate, DiscreteResource required) =>
        CountFree(candidate, required) is { } free && required.GetRequiredAmount(candidate.Load.Node.Facts) > free;

    private static long? CountFree(in CandidateNode candidate, DiscreteResource required) =>
        candidate.Load.Counted.CountFree(required, candidate.Slot?.Replaces ?? []);
}
