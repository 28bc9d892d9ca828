using System.Globalization;
using System.Text;
using Gantry.Manager.Features.Backups;
using Gantry.Manager.State;
using Gantry.Manager.Transport;

namespace Gantry.Manager.Features.Telemetry;

/// <summary>Metrics about the cluster and this process in the Prometheus text format.</summary>
internal static class PrometheusMetricsFormatter
{
    public static string Format(
        StateStore store,
        NodeResourceUsageCache usages,
        ServerRuntimeStatus runtimeStatus,
        TimeProvider time
    )
    {
        var state = store.Current;
        var tasks = state.Tasks.ToList();
        var text = new StringBuilder();
        AppendFamily(
            text,
            "gantry_info",
            "gauge",
            "The running version.",
            [($"{{version=\"{runtimeStatus.Version}\"}}", 1)]
        );
        AppendFamily(
            text,
            "gantry_uptime_seconds",
            "gauge",
            "Seconds since the server started.",
            [("", (time.GetUtcNow() - runtimeStatus.StartedAt).TotalSeconds)]
        );
        AppendFamily(
            text,
            "gantry_store_revision",
            "counter",
            "Number of store commits.",
            [("", state.Revision.Number)]
        );
        AppendFamily(
            text,
            "gantry_store_illegal_moves_total",
            "counter",
            "Number of rejected task state changes; anything but 0 is a bug.",
            [("", store.IllegalMoves)]
        );
        var saves = store.Saves;
        AppendFamily(
            text,
            "gantry_store_commit_seconds",
            "summary",
            "Time to make a group of changes durable.",
            [("_sum", Math.Round(saves.Duration.TotalSeconds, 3)), ("_count", saves.Count)]
        );
        AppendFamily(text, "gantry_stacks", "gauge", "Number of deployed stacks.", [("", state.Stacks.Count())]);
        AppendFamily(text, "gantry_services", "gauge", "Services.", [("", state.Services.Count())]);
        AppendFamily(
            text,
            "gantry_tasks",
            "gauge",
            "Number of tasks in each state, including stopped and failed ones.",
            CountByState(tasks.Select(t => t.StateWord))
        );
        AppendFamily(
            text,
            "gantry_tasks_in_service",
            "gauge",
            "Number of tasks that can receive traffic.",
            [("", tasks.Count(t => t.IsInService))]
        );
        AppendFamily(
            text,
            "gantry_nodes",
            "gauge",
            "Number of nodes by state.",
            CountByState(state.Nodes.Select(n => n.State.ToString().ToLowerInvariant()))
        );
        AddBackups(text, state);
        AddNodes(text, state, usages);
        AddTasks(text, state, usages);
        AddIngress(text, state, usages);
        AppendFamily(
            text,
            "process_resident_memory_bytes",
            "gauge",
            "Memory used by this process.",
            [("", Environment.WorkingSet)]
        );
        AppendFamily(
            text,
            "process_cpu_seconds_total",
            "counter",
            "CPU time used by this process.",
            [("", Environment.CpuUsage.TotalTime.TotalSeconds)]
        );
        return text.ToString();
    }

    private static void AddBackups(StringBuilder text, Snapshot state)
    {
        var backups = BackupPlan
            .FindAll(state)
            .Select(plan => (Labels: $"{{name=\"{plan.Name}\"}}", plan.Status))
            .ToList();
        AppendFamily(
            text,
            "gantry_backup_last_success_timestamp_seconds",
            "gauge",
            "When the last good backup was made; 0 if there is none.",
            backups.Select(b => (b.Labels, (double)(b.Status.LastSuccessAt?.ToUnixTimeSeconds() ?? 0)))
        );
        AppendFamily(
            text,
            "gantry_backup_failed",
            "gauge",
            "1 if the last attempt to back up has failed.",
            backups.Select(b => (b.Labels, b.Status.Problem is null ? 0.0 : 1.0))
        );
    }

    private static void AddNodes(StringBuilder text, Snapshot state, NodeResourceUsageCache usages)
    {
        var nodes = state
            .Nodes.Select(n => (Labels: $"{{node=\"{n.Name}\"}}", n.Facts, Usage: usages.GetUsage(n)))
            .ToList();
        AppendFamily(
            text,
            "gantry_node_cpu_busy_ratio",
            "gauge",
            "CPU usage as a share of all cores, 0 to 1.",
            nodes.Select(n => (n.Labels, n.Usage.CpuShare))
        );
        AppendFamily(
            text,
            "gantry_node_load1",
            "gauge",
            "Load average over one minute.",
            nodes.Select(n => (n.Labels, n.Usage.LoadOneMinute))
        );
        AppendFamily(
            text,
            "gantry_node_memory_used_bytes",
            "gauge",
            "Memory used.",
            nodes.Select(n => (n.Labels, (double)n.Usage.MemoryUsedBytes))
        );
        AppendFamily(
            text,
            "gantry_node_memory_bytes",
            "gauge",
            "Total memory.",
            nodes.Select(n => (n.Labels, (double)n.Facts.MemoryBytes))
        );
        AppendFamily(
            text,
            "gantry_node_disk_used_bytes",
            "gauge",
            "Used space on the disk that holds Docker's data.",
            nodes.Select(n => (n.Labels, (double)n.Usage.DiskUsedBytes))
        );
        AppendFamily(
            text,
            "gantry_node_disk_bytes",
            "gauge",
            "Size of the disk that holds Docker's data.",
            nodes.Select(n => (n.Labels, (double)n.Facts.DiskBytes))
        );
    }

    private static void AddTasks(StringBuilder text, Snapshot state, NodeResourceUsageCache usages)
    {
        var tasks = (
            from node in state.Nodes
            from load in usages.GetTaskUsage(node.Id)
            let task = state.Find(load.Id)
            where task is { HasEnded: false } && task.NodeId == node.Id
            orderby task.Name, task.Id
            select (
                Labels: $"{{stack=\"{task.Stack}\",service=\"{task.Service}\",task=\"{task.Name}\",id=\"{task.Id}\",node=\"{node.Name}\"}}",
                Load: load
            )
        ).ToList();
        AppendFamily(
            text,
            "gantry_task_cpu_cores",
            "gauge",
            "CPU cores used.",
            tasks.Select(t => (t.Labels, t.Load.CpuShare))
        );
        AppendFamily(
            text,
            "gantry_task_memory_bytes",
            "gauge",
            "Memory used (working set).",
            tasks.Select(t => (t.Labels, (double)t.Load.MemoryBytes))
        );
    }

    private static void AddIngress(StringBuilder text, Snapshot state, NodeResourceUsageCache usages)
    {
        var services = (
            from node in state.Nodes.OrderBy(n => n.Name, StringComparer.Ordinal)
            from traffic in usages.GetIngressTraffic(node.Id)
            select (Labels: $"{{service=\"{traffic.Service}\",node=\"{node.Name}\"}}", Traffic: traffic)
        ).ToList();
        AppendFamily(
            text,
            "gantry_ingress_requests_total",
            "counter",
            "Number of requests that the ingress has answered.",
            services.Select(s => (s.Labels, (double)s.Traffic.Requests))
        );
        AppendFamily(
            text,
            "gantry_ingress_failures_total",
            "counter",
            "Number of ingress requests that were answered with status 500 or higher.",
            services.Select(s => (s.Labels, (double)s.Traffic.Failures))
        );
        AppendFamily(
            text,
            "gantry_ingress_seconds_total",
            "counter",
            "Total time that the ingress took to answer requests, in seconds.",
            services.Select(s => (s.Labels, s.Traffic.Seconds))
        );
    }

    private static IEnumerable<(string Labels, double Value)> CountByState(IEnumerable<string> states) =>
        states
            .GroupBy(s => s)
            .OrderBy(g => g.Key, StringComparer.Ordinal)
            .Select(g => ($"{{state=\"{g.Key}\"}}", (double)g.Count()));

    public static void AppendFamily(
        StringBuilder text,
        string name,
        string type,
        string help,
        IEnumerable<(string Labels, double Value)> values
    )
    {
        text.Append("# HELP ").Append(name).Append(' ').Append(help).Append('\n');
        text.Append("# TYPE ").Append(name).Append(' ').Append(type).Append('\n');
        foreach (var (labels, value) in values)
            text.Append(name)
                .Append(labels)
                .Append(' ')
                .Append(value.ToString(CultureInfo.InvariantCulture))
                .Append('\n');
    }
}
