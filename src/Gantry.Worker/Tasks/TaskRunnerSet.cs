using System.Net;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Worker.Dns;

namespace Gantry.Worker.Tasks;

/// <summary>The runners of all tasks of a node. Only <see cref="NodeTaskReconciler"/> changes it; any thread may read.</summary>
internal sealed class TaskRunnerSet : IOwnNameSource
{
    private volatile IReadOnlyList<TaskRunner> _current = [];
    private volatile Lazy<ILookup<string, TaskRunner>> _onlyReplicas = new(IndexOnlyReplicas([]));

    public IReadOnlyList<TaskRunner> Current => _current;

    public TaskRunner? Find(TaskId id) => _current.FirstOrDefault(runner => runner.Id == id);

    public void Add(TaskRunner runner) => Replace([.. _current, runner]);

    /// <summary>Must also be called after an assignment has changed.</summary>
    public void Replace(IEnumerable<TaskRunner> runners)
    {
        _current = [.. runners];
        _onlyReplicas = new(() => IndexOnlyReplicas(_current));
    }

    public OwnName? FindOwnName(string name, IPAddress client)
    {
        var named = _onlyReplicas.Value[name];
        if (!named.Any() || IPAddress.IsLoopback(client))
            return null;

        // Read before the addresses, because a start ends only after they are known.
        var starting = named.FirstOrDefault(runner => runner.IsStarting);
        var source = client.ToString();
        if (named.FirstOrDefault(runner => Contains(runner.Container?.Addresses, source)) is { } own)
            return new OwnName(own.Wanted.Stack, own.Wanted.Service, own.ListOwnAddresses());
        if (starting is null || _current.Any(runner => Contains(runner.CurrentAddresses, source)))
            return null;
        return new OwnName(starting.Wanted.Stack, starting.Wanted.Service, Addresses: []);
    }

    /// <summary>Wakes the runners that may wait for the start of this task, or share its namespaces.</summary>
    public void WakeFollowers(TaskId task)
    {
        foreach (var runner in _current)
        {
            if (runner.Id != task)
                runner.CheckOtherTasks();
        }
    }

    private static bool Contains(IReadOnlyList<TaskAddress>? addresses, string address) =>
        addresses?.Any(own => own.Address == address) == true;

    private static ILookup<string, TaskRunner> IndexOnlyReplicas(IEnumerable<TaskRunner> runners) =>
        runners
            .Where(runner => runner.Wanted is { IsOnlyReplica: true, Container.Networks.Count: > 0 })
            .ToLookup(runner => runner.Wanted.Service, StringComparer.OrdinalIgnoreCase);
}
