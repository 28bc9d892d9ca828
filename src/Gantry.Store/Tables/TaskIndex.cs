using System.Collections.Immutable;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;

namespace Gantry.Store.Tables;

/// <summary>Tasks by service and by node. A group stays the same object until one of its tasks changes.</summary>
internal sealed record TaskIndex(
    ImmutableDictionary<ServiceId, TaskGroup> ByService,
    ImmutableDictionary<NodeId, TaskGroup> ByNode
)
{
    public static readonly TaskIndex Empty = new([], []);

    /// <summary>The services whose group has <see cref="TaskGroup.Unsettled"/> tasks. Usually few.</summary>
    public ImmutableHashSet<ServiceId> UnsettledServices { get; private init; } = [];

    /// <param name="old">The indexed state; null when the task is new.</param>
    /// <param name="task">The new state, or null if the task was removed.</param>
    public TaskIndex With(ServiceTask? old, ServiceTask? task)
    {
        var index = old is null ? this : Update(old, group => group.Remove(old));
        if (task is not null)
            index = index.Update(task, group => group.Add(task));
        if ((task ?? old)?.ServiceId is not { } service)
            return index;

        var isUnsettled = index.GetGroup(service).Unsettled > 0;
        return index with
        {
            UnsettledServices = isUnsettled ? UnsettledServices.Add(service) : UnsettledServices.Remove(service),
        };
    }

    public TaskGroup GetGroup(ServiceId service) => ByService.GetValueOrDefault(service) ?? TaskGroup.BySlot;

    public TaskGroup GetGroup(NodeId node) => ByNode.GetValueOrDefault(node) ?? TaskGroup.ById;

    private TaskIndex Update(ServiceTask task, Func<TaskGroup, TaskGroup> change) =>
        new(
            Set(ByService, task.ServiceId, change(GetGroup(task.ServiceId))),
            task.NodeId is { } node ? Set(ByNode, node, change(GetGroup(node))) : ByNode
        );

    private static ImmutableDictionary<TKey, TaskGroup> Set<TKey>(
        ImmutableDictionary<TKey, TaskGroup> groups,
        TKey key,
        TaskGroup group
    )
        where TKey : notnull => group.Tasks.IsEmpty ? groups.Remove(key) : groups.SetItem(key, group);
}
