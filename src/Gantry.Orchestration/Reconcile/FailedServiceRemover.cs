using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Removes a service of a stack that cannot be reconciled. It reads nothing of the service's spec, so it works whatever
/// has caused the failure. Idempotent.
/// </summary>
internal static class FailedServiceRemover
{
    public static bool Handles(Snapshot state, Service service) =>
        service.IsRemoved && state.FindStack(service.Stack)?.Failure is not null;

    public static void Apply(ReconcileContext context, Service service)
    {
        var state = context.Tx.State;
        foreach (var task in state.GetTasks(service.Id).TakeWhile(_ => !context.Tx.IsFull))
        {
            // A node that returns removes the containers of unknown tasks.
            if (
                task.Observed.IsContainerGone
                || task.NodeId is not { } node
                || state.Find(node) is null or { State: NodeState.Down }
            )
                context.Tx.Remove(task.Id);
            else if (task.HasEnded)
                context.SetDesired(task, DesiredTaskState.Remove);
            else
                context.Stop(task);
        }

        context.Tx.RemoveWhenEmpty(service);
    }
}
