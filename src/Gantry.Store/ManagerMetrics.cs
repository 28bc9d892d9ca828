using System.Diagnostics;
using System.Diagnostics.Metrics;
using Gantry.Model.Ingress;

namespace Gantry.Store;

/// <summary>
/// The histograms and the traces of a manager. Instruments have their Prometheus names, so that queries are the same
/// for every exporter. Gauges and counters are read from the state when they are collected.
/// </summary>
internal static class ManagerMetrics
{
    /// <summary>The name of all meters and of the source of spans.</summary>
    public const string SourceName = "Gantry";

    public static readonly ActivitySource Traces = new(SourceName);

    private static readonly Meter Meter = new(SourceName);
    private static readonly double[] ShortBounds = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10];
    private static readonly double[] LongBounds = [0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 900, 3600];

    public static Histogram<double> CommitDuration { get; } =
        Create("gantry_store_commit_seconds", "Time to make a group of changes durable.", ShortBounds);

    public static Histogram<double> ReconcileDuration { get; } =
        Create(
            "gantry_reconcile_duration_seconds",
            "Time for one round of reconciling and scheduling, with its commit.",
            ShortBounds
        );

    public static Histogram<double> ReconcileLag { get; } =
        Create(
            "gantry_reconcile_lag_seconds",
            "Time from a change until the round that handles it is committed.",
            ShortBounds
        );

    public static Histogram<double> SchedulerWait { get; } =
        Create("gantry_scheduler_wait_seconds", "Time that a task waited for a node, without back-off.", LongBounds);

    public static Histogram<double> TaskStartDuration { get; } =
        Create(
            "gantry_task_start_seconds",
            "Time from the creation of a task until it is ready, without back-off.",
            LongBounds
        );

    public static Histogram<double> DeploymentDuration { get; } =
        Create("gantry_deployment_duration_seconds", "Duration of finished deployments.", LongBounds);

    public static Histogram<double> JobRunDuration { get; } =
        Create("gantry_job_run_duration_seconds", "Duration of finished job runs.", LongBounds);

    public static Histogram<double> ApiDuration { get; } =
        Create(
            "gantry_api_request_duration_seconds",
            "Time to answer requests to the API, by REST or gRPC. Watches and the requests of nodes are left out.",
            ShortBounds
        );

    public static Histogram<double> IngressDuration { get; } =
        Create(
            "gantry_ingress_request_duration_seconds",
            "Time that the ingress took to answer requests.",
            ServiceIngressTraffic.BucketBounds
        );

    /// <summary>Returns a label whose value is the name of an enum member in lower case.</summary>
    public static KeyValuePair<string, object?> CreateLabel(string name, Enum value) =>
        new(name, value.ToString().ToLowerInvariant());

    private static Histogram<double> Create(string name, string description, IReadOnlyList<double> bounds) =>
        Meter.CreateHistogram<double>(name, "s", description, advice: new() { HistogramBucketBoundaries = bounds });
}
