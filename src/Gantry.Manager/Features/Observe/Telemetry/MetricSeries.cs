using System.Diagnostics.Metrics;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>Declares metrics that have one series for each object of a list.</summary>
/// <param name="list">Returns the current objects. It is called for each metric at each collection.</param>
internal sealed class MetricSeries<T>(
    Meter meter,
    Func<IEnumerable<T>> list,
    Func<T, KeyValuePair<string, object?>[]> getLabels
)
{
    /// <param name="read">Returns null if the object has no value, and then no series.</param>
    public MetricSeries<T> AddGauge(string name, string help, Func<T, double?> read)
    {
        meter.CreateObservableGauge(name, () => Measure(read), description: help);
        return this;
    }

    /// <inheritdoc cref="AddGauge"/>
    public MetricSeries<T> AddCounter(string name, string help, Func<T, double?> read)
    {
        meter.CreateObservableCounter(name, () => Measure(read), description: help);
        return this;
    }

    private IEnumerable<Measurement<double>> Measure(Func<T, double?> read)
    {
        foreach (var item in list())
        {
            if (read(item) is { } value)
                yield return new Measurement<double>(value, getLabels(item));
        }
    }
}
