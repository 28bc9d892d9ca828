using Gantry.Model.Ingress;
using Gantry.Orchestration.Usage;

namespace Gantry.Manager.Features.Apps.Requests;

/// <summary>Decides when a high share of failed requests is a condition. Pure.</summary>
internal static class FailingRequestRules
{
    /// <summary>How far it looks back for a service with few requests.</summary>
    public static readonly TimeSpan MaxWindow = TimeSpan.FromMinutes(15);

    private const double BeginsAt = 0.2;
    private const double EndsBelow = 0.1;

    /// <summary>For each of two periods in a row, so that one burst is no condition.</summary>
    private const int MinRequests = 5;
    private const int MinSamples = 3;

    /// <param name="samples">Oldest first.</param>
    /// <returns>The counts if both of the last periods have too many failures; otherwise null.</returns>
    public static RequestCount? FindFailures(List<RequestSample> samples) =>
        GetPeriods(samples).Take(2).ToList() is [_, _] periods
        && periods.TrueForAll(period => period.GetErrorRate() >= BeginsAt)
        && samples.Count(sample => sample.Failures > 0) > MinSamples
            ? RequestCount.Sum(periods)
            : null;

    /// <summary>Returns the sample in which the failures that <see cref="FindFailures"/> has found began.</summary>
    public static RequestSample FindStart(List<RequestSample> samples)
    {
        var lastGood = samples.FindLastIndex(sample =>
            sample.Count.Requests > 0 && sample.Count.GetErrorRate() < EndsBelow
        );
        return samples.Skip(lastGood + 1).FirstOrDefault(sample => sample.Failures > 0) ?? samples[^1];
    }

    /// <summary>Silence is no recovery.</summary>
    public static bool HasRecovered(List<RequestSample> samples) =>
        (GetPeriods(samples).FirstOrDefault() ?? RequestCount.Sum(samples.Select(sample => sample.Count)))
            is { Requests: > 0 } last
        && last.GetErrorRate() < EndsBelow;

    /// <returns>The newest first.</returns>
    private static IEnumerable<RequestCount> GetPeriods(List<RequestSample> samples)
    {
        List<RequestCount> period = [];
        foreach (var sample in Enumerable.Reverse(samples))
        {
            period.Add(sample.Count);
            if (period.Count < MinSamples || RequestCount.Sum(period) is not { Requests: >= MinRequests } sum)
                continue;
            yield return sum;
            period.Clear();
        }
    }
}
