using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>The API routes for a Prometheus that cannot reach the telemetry port, or has to follow the leader.</summary>
internal sealed class PrometheusRoutes(StateStore store, LocalManager local) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapStream(
            MonitorApi.GetMetrics,
            new RouteMetadata(AccessLevel.Read, "Returns the metrics of the leader, in the text format of Prometheus.")
            {
                ContentType = "text/plain",
            },
            (http, _) => http.RequestServices.GetRequiredService<TelemetryExporter>().ServeMetricsAsync(http)
        );
        routes.MapRead(
            MonitorApi.ListTargets,
            "Returns the leader, and the tasks with the label prometheus.io/scrape=true, for the HTTP service discovery of Prometheus.",
            ListTargets,
            (
                "networks",
                "The networks that Prometheus is on, separated by commas. A task's address on one of them is preferred."
            )
        );
    }

    private IReadOnlyList<PrometheusTargetGroup> ListTargets(HttpContext http) =>
        [
            PrometheusTargetFinder.DescribeLeader(local.Address),
            .. PrometheusTargetFinder.FindTasks(store.Current, http.GetQueryText("networks")?.Split(',') ?? []),
        ];
}
