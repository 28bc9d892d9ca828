using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for metrics, resource usage and the monitor stack.</summary>
public static class MonitorApi
{
    public static ApiRoute<MonitorStatus> GetStatus => new(HttpMethod.Get, "/v1/monitor");
    public static ApiRoute<Stream> GetMetrics => new(HttpMethod.Get, "/v1/prometheus/metrics");
    public static ApiRoute<IReadOnlyList<PrometheusTargetGroup>> ListTargets =>
        new(HttpMethod.Get, "/v1/prometheus/targets");
    public static ApiRoute<ResourceUsageHistory> GetClusterUsage => new(HttpMethod.Get, "/v1/usage");
    public static ApiRoute<ResourceUsageHistory> GetNodeUsage => new(HttpMethod.Get, "/v1/nodes/{node}/usage");
    public static ApiRoute<ResourceUsageHistory> GetServiceUsage => new(HttpMethod.Get, "/v1/services/{service}/usage");
    public static ApiRoute<ListResponse<ServiceResourceUsage>> ListServiceUsage =>
        new(HttpMethod.Get, "/v1/usage/services");
    public static ApiRoute<ListResponse<TaskResourceUsage>> ListTaskUsage => new(HttpMethod.Get, "/v1/usage/tasks");
}
