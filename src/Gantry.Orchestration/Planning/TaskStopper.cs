using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>Lets an operation stop a task in the same way as a reconcile round.</summary>
internal static class TaskStopper
{
    public static void Stop(Transaction tx, ServiceTask task, DateTimeOffset now, IdGenerator ids) =>
        new ReconcileContext(tx, now, ids, _ => []).Stop(task);
}
