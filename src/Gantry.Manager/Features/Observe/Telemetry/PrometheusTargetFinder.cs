using System.Globalization;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>Finds what Prometheus should scrape. Pure.</summary>
internal static class PrometheusTargetFinder
{
    // Tasks cannot set this label, so a job that sends Gantry's token can rely on it.
    private const string RoleLabel = "__meta_gantry_role";
    private const string Prefix = "prometheus.io/";

    /// <param name="address">The URL of the leader's API.</param>
    public static PrometheusTargetGroup DescribeLeader(string address) =>
        new(
            [address.Split("://")[^1]],
            new Dictionary<string, string>
            {
                [RoleLabel] = "leader",
                ["__scheme__"] = "https",
                ["__metrics_path__"] = MonitorApi.GetMetrics.Path,
                ["job"] = "gantry",
                ["instance"] = "leader",
            }
        );

    /// <summary>Returns the running tasks that have the label <c>prometheus.io/scrape=true</c>, also unhealthy ones.</summary>
    /// <param name="networks">
    /// The networks that Prometheus is on. A task on none of them is listed with another address, and so shows as down.
    /// </param>
    public static IEnumerable<PrometheusTargetGroup> FindTasks(Snapshot state, IReadOnlyList<string> networks) =>
        from service in state.Services
        where service.OneOffOf is null && FindLabel(service, "scrape") == "true"
        from task in state.GetTasks(service.Id)
        where task is { IsLive: true, State: TaskState.Running }
        let node = state.Find(task.NodeId!.Value)
        where node is not null
        let address = task.Observed.Addresses.MinBy(a => !networks.Contains(a.Network))?.Address
            ?? (service.FileSpec.Container.Namespaces?.Network == "host" ? node.Address : null)
        where address is not null
        select new PrometheusTargetGroup(
            [NetworkSubnetCalculator.JoinHostPort(address, GetPort(service))],
            new Dictionary<string, string>
            {
                [RoleLabel] = "task",
                ["__scheme__"] = FindLabel(service, "scheme") == "https" ? "https" : "http",
                ["__metrics_path__"] = FindLabel(service, "path") ?? "/metrics",
                ["job"] = service.FullName,
                ["instance"] = $"{service.FullName}.{(task.Slot > 0 ? $"{task.Slot}" : node.Name)}",
                ["stack"] = service.Stack,
                ["service"] = service.FullName,
                ["node"] = node.Name,
            }
        );

    private static string? FindLabel(Service service, string name) =>
        service.FileSpec.Labels.GetValueOrDefault(Prefix + name)
        ?? service.FileSpec.Container.Labels.GetValueOrDefault(Prefix + name);

    private static int GetPort(Service service) =>
        ushort.TryParse(FindLabel(service, "port"), CultureInfo.InvariantCulture, out var port)
            ? port
            : service.FileSpec.Ports.Select(published => published.Target).FirstOrDefault(80);
}
