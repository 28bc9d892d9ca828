using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.InteropServices;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Observe.Conditions;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>
/// The gauges and counters of the cluster, until this is disposed. They are read from the state at each collection, so a
/// removed object leaves no series. No label names a task or a one-off command.
/// </summary>
internal sealed class ClusterMetrics : IDisposable
{
    private static readonly string[] TaskStates =
    [
        .. Enum.GetValues<TaskState>()
            .Where(s => s != TaskState.Unrecognized)
            .Select(s => s.ToDisplayString())
            .Distinct(),
        "lost",
        TaskItem.Unknown,
        ServiceTask.CrashLoop,
        ServiceTask.Restarting,
    ];

    private readonly Meter _meter = new(ManagerMetrics.SourceName);
    private readonly ConcurrentDictionary<ServiceId, long> _restarts = new();
    private readonly StateStore _store;
    private readonly NodeResourceUsageCache _usages;
    private volatile Summary? _summary;

    public ClusterMetrics(StateStore store, NodeResourceUsageCache usages, ConditionReader conditions)
    {
        (_store, _usages) = (store, usages);
        AddCluster();
        AddNodes();
        AddServices();
        AddJobs();
        AddIngress();
        AddBackupsAndCertificates();
        new MetricSeries<Condition>(
            _meter,
            () => conditions.Read(store.Current),
            condition => [new("kind", condition.Kind), new("subject", condition.Subject), new("type", condition.Type)]
        ).AddGauge("gantry_condition", "1 for each condition that 'gantry conditions' lists.", _ => 1);
    }

    private IEnumerable<Service> Services => _store.Current.Services.Where(service => service.OneOffOf is null);

    /// <summary>Returns the names that are values of labels.</summary>
    public List<string> ListNames() =>
        [
            .. Services.Select(service => $"service {service.FullName}"),
            .. _store.Current.Nodes.Select(node => $"node {node.Name}"),
            .. _store.Current.Certificates.Select(certificate => $"certificate {certificate.Name}"),
        ];

    public void CountRestart(ServiceId service) => _restarts.AddOrUpdate(service, 1, (_, count) => count + 1);

    public void Forget(ServiceId service) => _restarts.TryRemove(service, out _);

    public void Dispose() => _meter.Dispose();

    private static KeyValuePair<string, object?>[] GetLabels(Service service) =>
        [new("service", service.FullName), new("stack", service.Stack)];

    private static double ToNumber(bool value) => value ? 1 : 0;

    private void AddCluster()
    {
        new MetricSeries<Snapshot>(_meter, () => [_store.Current], _ => [])
            .AddGauge("gantry_store_revision", "Number of store commits.", state => state.Revision.Number)
            .AddCounter(
                "gantry_store_illegal_moves_total",
                "Number of rejected task state changes; anything but 0 is a bug.",
                _ => _store.InvalidTransitions
            )
            .AddGauge("gantry_stacks", "Number of deployed stacks.", state => state.Stacks.Count())
            .AddGauge("gantry_services", "Number of services.", state => state.Services.Count())
            .AddGauge("gantry_tasks_in_service", "Number of tasks that can receive traffic.", _ =>
                GetSummary().InService
            )
            .AddGauge(
                "gantry_scheduler_pending_tasks",
                "Number of tasks that wait for a node, or for the end of a back-off.",
                _ => GetSummary().Pending
            );
        new MetricSeries<string>(_meter, () => TaskStates, state => [new("state", state)]).AddGauge(
            "gantry_tasks",
            "Number of tasks in each state, including stopped and failed ones.",
            state => GetSummary().TaskStates.GetValueOrDefault(state)
        );
        new MetricSeries<NodeState>(
            _meter,
            () => Enum.GetValues<NodeState>().Where(state => state != NodeState.Unrecognized),
            state => [ManagerMetrics.CreateLabel("state", state)]
        ).AddGauge("gantry_nodes", "Number of nodes in each state.", state =>
            _store.Current.Nodes.Count(node => node.State == state)
        );
    }

    private void AddNodes()
    {
        new MetricSeries<Node>(
            _meter,
            () => _store.Current.Nodes.Where(node => !node.HasNoWorker),
            node => [new("node", node.Name)]
        )
            .AddGauge("gantry_node_up", "1 if the node and its engine respond.", node =>
                ToNumber(node.State == NodeState.Ready)
            )
            .AddGauge("gantry_node_drained", "1 if the node is drained.", node =>
                ToNumber(node.Availability == NodeAvailability.Drain)
            )
            .AddGauge("gantry_node_cpu_cores", "Number of cores.", node => node.Facts.Cpus)
            .AddGauge("gantry_node_cpu_busy_ratio", "CPU usage as a share of all cores, 0 to 1.", node =>
                FindUsage(node)?.CpuShare
            )
            .AddGauge("gantry_node_load1", "Load average over one minute.", node => FindUsage(node)?.LoadOneMinute)
            .AddGauge("gantry_node_memory_used_bytes", "Memory used.", node => FindUsage(node)?.MemoryUsedBytes)
            .AddGauge("gantry_node_memory_bytes", "Total memory.", node => node.Facts.MemoryBytes)
            .AddGauge("gantry_node_disk_used_bytes", "Used space on the disk that holds Docker's data.", node =>
                FindUsage(node)?.DiskUsedBytes
            )
            .AddGauge("gantry_node_disk_bytes", "Size of the disk that holds Docker's data.", node =>
                node.Facts.DiskBytes
            );

        NodeResourceUsage? FindUsage(Node node) => node.State is NodeState.Down ? null : _usages.GetUsage(node);
    }

    private void AddServices()
    {
        new MetricSeries<(Service Service, ReplicaCounts Count)>(
            _meter,
            () => GetSummary().Replicas,
            item => GetLabels(item.Service)
        )
            .AddGauge("gantry_service_desired_replicas", "Number of replicas that the service should have.", item =>
                item.Count.Wanted
            )
            .AddGauge("gantry_service_ready_replicas", "Number of replicas that can receive traffic.", item =>
                item.Count.InService
            )
            .AddGauge(
                "gantry_service_crash_looping_replicas",
                "Number of replicas that fail soon after each start.",
                item => item.Count.CrashLooping
            )
            .AddGauge("gantry_service_max_replicas", "The limit of autoscaling.", item =>
                item.Service.FileSpec.Autoscale?.Max
            )
            .AddGauge(
                "gantry_service_release_failed",
                "1 if the last update was rolled back or stopped because it failed.",
                item => ToNumber(item.Service is { IsHalted: true } or { Rollback.IsRequested: false })
            );
        new MetricSeries<Service>(_meter, () => Services, GetLabels).AddCounter(
            "gantry_service_restarts_total",
            "Number of tasks that replaced one that had ended.",
            service => _restarts.GetValueOrDefault(service.Id)
        );
        new MetricSeries<IGrouping<Service, TaskCgroupUsage>>(_meter, ListUsageByService, usages =>
            GetLabels(usages.Key)
        )
            .AddGauge("gantry_service_cpu_cores", "CPU cores used by all tasks of the service.", usages =>
                usages.Sum(usage => usage.CpuShare)
            )
            .AddGauge("gantry_service_memory_bytes", "Working set of all tasks of the service.", usages =>
                usages.Sum(usage => usage.MemoryBytes)
            );
    }

    private void AddJobs()
    {
        new MetricSeries<Service>(_meter, () => Services.Where(service => service.FileSpec.Mode.IsJob), GetLabels)
            .AddGauge("gantry_job_failed", "1 if the last run of the job has failed.", job =>
                ToNumber(FindLastRun(job, JobRunState.Succeeded, JobRunState.Failed) is { State: JobRunState.Failed })
            )
            .AddGauge(
                "gantry_job_last_success_timestamp_seconds",
                "When a run last succeeded; 0 if none of the kept runs has.",
                job => FindLastRun(job, JobRunState.Succeeded)?.FinishedAt?.ToUnixTimeSeconds() ?? 0
            );

        JobRun? FindLastRun(Service job, params JobRunState[] states) =>
            _store.Current.GetRuns(job.Id).LastOrDefault(run => states.Contains(run.State));
    }

    private void AddIngress() =>
        new MetricSeries<Service>(
            _meter,
            () => Services.Where(service => service.FileSpec.Ingress.Count > 0),
            GetLabels
        )
            .AddCounter("gantry_ingress_requests_total", "Number of requests that the ingress has answered.", service =>
                _usages.Ingress.GetTotals(service.FullName).Requests
            )
            .AddCounter(
                "gantry_ingress_failures_total",
                "Number of ingress requests that were answered with status 500 or higher.",
                service => _usages.Ingress.GetTotals(service.FullName).Failures
            );

    private void AddBackupsAndCertificates()
    {
        new MetricSeries<BackupPlan>(_meter, () => BackupPlan.FindAll(_store.Current), plan => [new("name", plan.Name)])
            .AddGauge(
                "gantry_backup_last_success_timestamp_seconds",
                "When the last good backup was made; 0 if there is none.",
                plan => plan.Status.LastSuccessAt?.ToUnixTimeSeconds() ?? 0
            )
            .AddGauge("gantry_backup_failed", "1 if the last attempt to back up has failed.", plan =>
                ToNumber(plan.Status.Problem is not null)
            );
        new MetricSeries<StoredIngressCertificate>(
            _meter,
            () => _store.Current.Certificates.Where(certificate => certificate.Version > 0),
            certificate => [new("name", certificate.Name)]
        )
            .AddGauge("gantry_certificate_start_timestamp_seconds", "When the certificate became valid.", certificate =>
                certificate.ValidFrom.ToUnixTimeSeconds()
            )
            .AddGauge("gantry_certificate_expiry_timestamp_seconds", "When the certificate expires.", certificate =>
                certificate.ValidUntil.ToUnixTimeSeconds()
            );
    }

    private IEnumerable<IGrouping<Service, TaskCgroupUsage>> ListUsageByService()
    {
        var state = _store.Current;
        return (
            from node in state.Nodes
            where node.State != NodeState.Down
            from usage in _usages.GetTaskUsage(node.Id)
            let task = state.Find(usage.Id)
            where task is { HasEnded: false } && task.NodeId == node.Id
            let service = state.Find(task.ServiceId)
            where service is { OneOffOf: null }
            select (service, usage)
        ).GroupBy(
            item => item.service,
            item => item.usage,
            (IEqualityComparer<Service>)ReferenceEqualityComparer.Instance
        );
    }

    // Several metrics need a pass over all tasks, and most collections find the state unchanged.
    private Summary GetSummary()
    {
        var state = _store.Current;
        if (_summary is { } known && known.Revision == state.Revision)
            return known;
        var (states, inService, pending) = (new Dictionary<string, int>(), 0, 0);
        foreach (var task in state.Tasks)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(states, state.FormatState(task), out _)++;
            inService += state.IsKnownInService(task) ? 1 : 0;
            pending += task.WantsNode ? 1 : 0;
        }

        return _summary = new Summary(
            state.Revision,
            states,
            inService,
            pending,
            [
                .. state
                    .Services.Where(service => !service.FileSpec.Mode.IsJob)
                    .Select(service => (service, ReplicaCounts.FromService(state, service))),
            ]
        );
    }

    private sealed record Summary(
        ClusterRevision Revision,
        Dictionary<string, int> TaskStates,
        int InService,
        int Pending,
        List<(Service Service, ReplicaCounts Count)> Replicas
    );
}
