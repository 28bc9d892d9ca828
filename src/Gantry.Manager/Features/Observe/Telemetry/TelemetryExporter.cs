using System.Diagnostics.Metrics;
using Gantry.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>Exports the metrics of this process to Prometheus, and metrics and traces to an OTLP endpoint. See decision 0049.</summary>
internal sealed class TelemetryExporter : IDisposable
{
    private const int MinCapacity = 200;

    /// <summary>The routes of the API, times the statuses that each of them usually has.</summary>
    private const int ApiSeries = 1_000;

    /// <summary>A collector that is down must not delay the end of the process.</summary>
    private const int FlushMilliseconds = 500;

    private readonly Lock _lock = new();
    private readonly ServiceProvider _services = new ServiceCollection().BuildServiceProvider();
    private readonly ResourceBuilder _resource;
    private readonly Uri? _otlpEndpoint;
    private readonly Meter _process;
    private readonly TracerProvider? _traces;
    private volatile Pipeline _pipeline;
    private HashSet<string> _labelValues = [];

    /// <param name="otlpEndpoint">The base URL of OTLP over HTTP; null to export only to Prometheus.</param>
    public TelemetryExporter(string version, string node, Uri? otlpEndpoint, TimeProvider time)
    {
        _otlpEndpoint = otlpEndpoint;
        _resource = ResourceBuilder
            .CreateEmpty()
            .AddService("gantry", serviceVersion: version, serviceInstanceId: node)
            .AddEnvironmentVariableDetector();
        _process = ProcessMetrics.CreateMeter(version, time);
        _pipeline = CreatePipeline(MinCapacity);
        _traces = otlpEndpoint is null
            ? null
            : Sdk.CreateTracerProviderBuilder()
                .SetResourceBuilder(_resource)
                .AddSource(ManagerMetrics.SourceName)
                .SetSampler(new AlwaysOnSampler())
                .AddOtlpExporter(options => Configure(options, "traces"))
                .Build();
    }

    /// <summary>Responds with all metrics, in the format that the client accepts.</summary>
    public Task ServeMetricsAsync(HttpContext http) => _pipeline.Scrape(http);

    /// <summary>
    /// Makes room for the series of these objects. The SDK allocates a fixed number of series for each metric, and never
    /// frees those of removed objects. When they are used up, it is started anew, and its histograms begin at zero.
    /// </summary>
    /// <param name="names">The names of all services, nodes and certificates that exist now.</param>
    public void Reserve(IReadOnlyCollection<string> names)
    {
        lock (_lock)
        {
            _labelValues.UnionWith(names);
            if (_labelValues.Count <= _pipeline.Capacity / 2)
                return;
            var old = _pipeline;
            (_labelValues, _pipeline) = ([.. names], CreatePipeline(MinCapacity + (4 * names.Count)));
            Stop(old.Provider);
        }
    }

    public void Dispose()
    {
        _traces?.Shutdown(FlushMilliseconds);
        _traces?.Dispose();
        Stop(_pipeline.Provider);
        _process.Dispose();
        _services.Dispose();
    }

    private static void Stop(MeterProvider provider)
    {
        provider.Shutdown(FlushMilliseconds);
        provider.Dispose();
    }

    private Pipeline CreatePipeline(int capacity)
    {
        var builder = Sdk.CreateMeterProviderBuilder()
            .SetResourceBuilder(_resource)
            .AddMeter(ManagerMetrics.SourceName)
            .AddView(instrument => new MetricStreamConfiguration
            {
                CardinalityLimit = instrument == ManagerMetrics.ApiDuration ? ApiSeries : capacity,
            })
            .AddPrometheusExporter(options =>
            {
                options.ScrapeResponseCacheDurationMilliseconds = 0;
                options.ScopeInfoEnabled = false;
                options.TargetInfoEnabled = false;
            });
        if (_otlpEndpoint is not null)
            builder.AddOtlpExporter(options => Configure(options, "metrics"));
        var provider = builder.Build();
        var scrape = new ApplicationBuilder(_services).UseOpenTelemetryPrometheusScrapingEndpoint(
            provider,
            predicate: _ => true,
            path: null,
            configureBranchedPipeline: null,
            optionsName: null
        );
        return new Pipeline(provider, scrape.Build(), capacity);
    }

    private void Configure(OtlpExporterOptions options, string signal)
    {
        options.Protocol = OtlpExportProtocol.HttpProtobuf;
        options.Endpoint = new Uri($"{_otlpEndpoint!.AbsoluteUri.TrimEnd('/')}/v1/{signal}");
    }

    private sealed record Pipeline(MeterProvider Provider, RequestDelegate Scrape, int Capacity);
}
