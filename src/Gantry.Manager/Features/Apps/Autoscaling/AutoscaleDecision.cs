using Gantry.Model.Services;

namespace Gantry.Manager.Features.Apps.Autoscaling;

/// <summary>How many replicas a service should have. Pure.</summary>
/// <param name="Low">What to pass to the next decision; null unless the service waits to scale down.</param>
internal sealed record AutoscaleDecision(int Replicas, LowLoadPeriod? Low = null)
{
    /// <summary>A step up may double the replicas, or add this many, whichever is more.</summary>
    private const int StepUp = 4;

    public static AutoscaleDecision Decide(
        AutoscalePolicy policy,
        int current,
        ServiceLoad load,
        LowLoadPeriod? low,
        DateTimeOffset now
    )
    {
        var needed = policy.Clamp((int)Math.Min(policy.Max, Math.Ceiling(load.Replicas)));
        if (load.Replicas > current * AutoscalePolicy.Tolerance)
            return new(Math.Min(needed, current + Math.Max(current, StepUp)));
        if (needed >= current || !load.IsComplete)
            return new(current);

        var period = new LowLoadPeriod(low?.Since ?? now, Math.Max(needed, low?.MaxNeeded ?? 0));
        return now - period.Since < (policy.ScaleDownDelay ?? AutoscalePolicy.DefaultScaleDownDelay)
            ? new(current, period)
            : new(Math.Max(period.MaxNeeded, (current + 1) / 2));
    }
}

/// <summary>A time in which every measurement was complete, and needed fewer replicas than the service has.</summary>
/// <param name="MaxNeeded">The most replicas that one of them needed.</param>
internal sealed record LowLoadPeriod(DateTimeOffset Since, int MaxNeeded);
