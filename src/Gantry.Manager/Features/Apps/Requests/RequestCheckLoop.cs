using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Apps.Requests;

/// <summary>
/// Reads the counts of all ingresses while an update is judged by its requests. The only writer of
/// <see cref="Service.RequestCheck"/>. A new leader begins to count anew.
/// </summary>
internal sealed class RequestCheckLoop(
    StateStore store,
    NodeClient nodeClient,
    TimeProvider time,
    ILogger<RequestCheckLoop> log
) : SnapshotLoop(store, time, log)
{
    /// <summary>A canary may wait for days, and is read less often.</summary>
    private static readonly TimeSpan CanaryInterval = TimeSpan.FromSeconds(1);

    private Dictionary<(ServiceId, DateTimeOffset), Watch> _watches = [];

    protected override TimeSpan MinInterval => TimeSpan.FromMilliseconds(250);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var services = state.Services.Where(service => RequestLimit.Find(service) is not null).ToList();
        _watches = services.ToDictionary(GetKey, service =>
            _watches.GetValueOrDefault(GetKey(service)) ?? new Watch(service, Time.GetUtcNow())
        );
        if (services.Count == 0)
            return null;

        var tasks = services.SelectMany(service => state.GetTasks(service.Id)).Where(task => task.IsInService).ToList();
        var command = new NodeCommand.ReadBackendTraffic([
            .. tasks.SelectMany(task => task.Observed.Addresses).Select(address => address.Address),
        ]);
        var (answers, failures) = await nodeClient.CallAsync(nodeClient.ReadyNodes, command, ct);
        var backends = answers
            .SelectMany(answer => answer.Item2, (answer, backend) => (Node: answer.Item1.Id, Traffic: backend))
            .ToLookup(pair => pair.Traffic.Address);
        foreach (var service in services)
        {
            var check = _watches[GetKey(service)]
                .Add(
                    Time.GetUtcNow(),
                    tasks.FindAll(task => task.ServiceId == service.Id),
                    backends,
                    isIncomplete: failures.Count > 0
                );
            if (check != service.RequestCheck)
                await Store.UpdateAsync(tx => Put(tx, service.Id, check), ct);
        }

        return services.TrueForAll(service => service.Rollout is { IsPaused: true } or { StepReachedAt: not null })
            ? CanaryInterval
            : TimeSpan.Zero;
    }

    private static (ServiceId, DateTimeOffset) GetKey(Service service) => (service.Id, service.Rollout!.StartedAt);

    private static void Put(Transaction tx, ServiceId id, RequestCheck check)
    {
        if (tx.State.Find(id) is { } service && service.Rollout?.StartedAt == check.RolloutStartedAt)
            tx.Put(service with { RequestCheck = check });
    }

    /// <summary>Turns the running totals for the tasks of one update into the requests of each round.</summary>
    private sealed class Watch(Service service, DateTimeOffset since)
    {
        private readonly RequestJudge _judge = new(
            RequestLimit.Find(service)!,
            RequestLimit.FindCheck(service) ?? new(service.Rollout!.StartedAt)
        );
        private readonly Dictionary<(NodeId Node, TaskId Task, int Port, int Group), RequestCount> _totals = [];

        public RequestCheck Add(
            DateTimeOffset now,
            List<ServiceTask> tasks,
            ILookup<string, (NodeId Node, BackendTraffic Traffic)> backends,
            bool isIncomplete
        )
        {
            var counts = (
                from task in tasks
                from address in task.Observed.Addresses
                from backend in backends[address.Address]
                from visitors in backend.Traffic.Visitors.Take(BackendTraffic.VisitorGroups).Index()
                let added = Advance(
                    (backend.Node, task.Id, backend.Traffic.Port, visitors.Index),
                    visitors.Item,
                    isNewTask: task.InServiceSince >= since
                )
                select (Key: (IsNew: task.Revision == service.Revision, visitors.Index), Added: added)
            ).ToLookup(count => count.Key, count => count.Added);
            var unanswered = tasks
                .Where(task => task.Revision == service.Revision)
                .Select(task => task.Observed.Addresses.SelectMany(address => backends[address.Address]).ToList())
                .Where(ports => !ports.Exists(port => port.Traffic.HasAnswered))
                .Sum(ports => ports.Sum(port => port.Traffic.Connections));
            _judge.Add(
                new(now, SumGroups(isNew: true), SumGroups(isNew: false))
                {
                    Unanswered = unanswered,
                    IsIncomplete = isIncomplete,
                }
            );
            return _judge.Check;

            List<RequestCount> SumGroups(bool isNew) =>
                [
                    .. Enumerable
                        .Range(0, BackendTraffic.VisitorGroups)
                        .Select(group => RequestCount.Sum(counts[(isNew, group)])),
                ];
        }

        private RequestCount Advance((NodeId, TaskId, int, int) key, RequestCount total, bool isNewTask)
        {
            var before = _totals.GetValueOrDefault(key, isNewTask ? new() : total);
            _totals[key] = total;
            // The totals of an ingress that has restarted begin at zero.
            return total.Requests < before.Requests || total.Failures < before.Failures
                ? total
                : new(total.Requests - before.Requests, total.Failures - before.Failures);
        }
    }
}
