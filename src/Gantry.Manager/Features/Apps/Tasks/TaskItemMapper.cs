using System.Collections.ObjectModel;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>Converts tasks to their API representation. Pure.</summary>
internal static class TaskItemMapper
{
    public static TaskItem ToItem(Snapshot state, ServiceTask task)
    {
        var service = state.Find(task.ServiceId);
        var container = state.FindRevision(task.ServiceId, task.Revision)?.Container;
        var node = TaskSlotQueries.FindNodeName(state, task);
        return new TaskItem(
            task.Id,
            TaskSlotQueries.GetName(state, task),
            task.Stack,
            task.Service,
            task.ServiceId,
            task.Slot,
            task.Revision,
            container?.Image ?? "",
            node,
            // As in Docker, an ended or replaced task is shown with the desired state "shutdown", even if its record
            // differs.
            task.IsOver
                ? DesiredTaskState.Shutdown
                : task.Desired,
            state.FormatState(task),
            state.IsKnownInService(task),
            CountRestarts(task),
            service is null || task.IsOver ? [] : PublishedPortFormatter.Format(service, service.Spec),
            task.CreatedAt,
            GetStatus(task)
        )
        {
            RestartsAt = IsRestarting(task) ? task.NotBefore : null,
            Overrides =
                task.IsLive && service is { Overrides.IsEmpty: false }
                    ? [.. ServiceOverrideFormatter.Format(service)]
                    : [],
            Labels = MergeLabels(container, service),
            LostAt = task.HasEnded ? null : task.LostAt,
            NodeProblem = NodeLossTracker.FindUnreachableNode(state, task)?.Problem,
        };
    }

    /// <summary>
    /// The observed status as people see it: a task between two attempts waits for a time, not for a node.
    /// </summary>
    public static ObservedTaskStatus GetStatus(ServiceTask task) =>
        IsRestarting(task)
            ? task.Observed with
            {
                Message = TaskStatusMessages.FormatRestart(task.NotBefore),
            }
            : task.Observed;

    private static bool IsRestarting(ServiceTask task) =>
        task is { NodeId: null, NotBefore: not null } && !task.Observed.IsUnschedulable;

    private static int CountRestarts(ServiceTask task) => task.RestartCount + (task.Observed.LocalRestarts?.Count ?? 0);

    private static IReadOnlyDictionary<string, string> MergeLabels(ContainerSpec? container, Service? service)
    {
        var own = container?.Labels ?? ReadOnlyDictionary<string, string>.Empty;
        return service?.Spec.Labels is { Count: > 0 } inherited
            ? own.UnionBy(inherited, label => label.Key).ToDictionary()
            : own;
    }
}
