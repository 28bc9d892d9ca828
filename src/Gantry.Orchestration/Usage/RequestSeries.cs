namespace Gantry.Orchestration.Usage;

/// <summary>The requests to one service, in the steps of a <see cref="ResourceUsageSeries"/>. Not thread-safe.</summary>
/// <remarks>It keeps histograms, because the percentiles of short steps do not give those of a long one.</remarks>
internal sealed class RequestSeries
{
    private readonly (TimeSpan Step, TimeSpan Reach, List<RequestSample> Samples)[] _levels =
    [
        .. ResourceUsageSeries.Resolutions.Select(level => (level.Step, level.Reach, new List<RequestSample>())),
    ];

    private bool _wasBusy;

    /// <param name="sample">Null if no ingress has reported on the service since the last call.</param>
    public void Add(DateTimeOffset now, RequestSample? sample)
    {
        // Nodes report at the pace of the steps, so a step sometimes ends just before its report comes.
        var isLate = sample is null && _wasBusy;
        _wasBusy = sample?.Count.Requests > 0;
        if (!isLate)
            AddToLevels(now, sample ?? RequestSample.None);
    }

    public List<RequestSample> Read(DateTimeOffset now, TimeSpan last) =>
        _levels
            .FirstOrDefault(level => level.Reach >= last, _levels[^1])
            .Samples.FindAll(sample => sample.At > now - last);

    private void AddToLevels(DateTimeOffset now, RequestSample sample)
    {
        foreach (var (step, reach, samples) in _levels)
        {
            var next = sample with
            {
                At = now.AddTicks(-(now.UtcTicks % step.Ticks)),
                Length = ResourceUsageSeries.SampleInterval,
            };
            // Steps in the future are left by a clock that was set back.
            samples.RemoveAll(old => old.At <= next.At - reach || old.At > next.At);
            if (samples is [.., var last] && last.At == next.At)
                samples[^1] = last.Add(next);
            else
                samples.Add(next);
        }
    }
}
