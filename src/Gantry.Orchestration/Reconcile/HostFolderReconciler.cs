using Gantry.Model.Events;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>Records on which nodes the slots of a service have their host folders, and which they have left. Idempotent.</summary>
internal static class HostFolderReconciler
{
    /// <returns>The service as stored afterwards.</returns>
    public static Service Apply(ReconcileContext context, Service service)
    {
        if (!IsTracked(service))
            return service;
        var folders = service.HostFolders?.ToList() ?? TakeRetained(context.Tx, service);
        var state = context.Tx.State;
        foreach (var task in FindLastWriters(state, service))
            Record(context, service, task, folders);

        List<HostFolder> next = [.. folders.Where(folder => !IsSettled(state, service, folder, folders))];
        if (next.SequenceEqual(service.HostFolders ?? []))
            return service;
        service = service with { HostFolders = next.Count == 0 ? null : next };
        context.Tx.Put(service);
        return service;
    }

    // Commands run where their service has its folders.
    private static bool IsTracked(Service service) =>
        service.OneOffOf is null
        && !PreDeployJob.Matches(service.FileSpec)
        && (service.HostFolders is not null || HostPaths.GetUnshared(service.Spec).Any());

    private static List<HostFolder> TakeRetained(Transaction tx, Service service)
    {
        var taken = HostFolderRules.FindRetained(tx.State, service);
        foreach (var node in taken.Select(folder => folder.Node).Distinct().Select(tx.State.Find).OfType<Node>())
            tx.Put(
                node with
                {
                    RetainedFolders = [.. node.RetainedFolders!.Where(entry => !entry.WasLeftBy(service))],
                }
            );
        return taken;
    }

    // The newest task of a slot may have failed beside an older one, which went on writing.
    private static IEnumerable<ServiceTask> FindLastWriters(Snapshot state, Service service) =>
        state
            .GetTasks(service.Id)
            .Where(task => task is { Slot: > 0, NodeId: not null, Observed.LocalFolders: not null })
            .GroupBy(task => task.Slot)
            .Select(slot =>
                slot.MaxBy(task => (task.LostAt ?? task.EndedAt ?? DateTimeOffset.MaxValue, task.CreatedAt))!
            );

    private static void Record(ReconcileContext context, Service service, ServiceTask task, List<HostFolder> folders)
    {
        var (state, node) = (context.Tx.State, task.NodeId!.Value);
        if (state.FindRevision(service.Id, task.Revision) is not { } revision)
            return;
        foreach (var path in HostPaths.GetWritable(revision.Container).Intersect(HostPaths.GetUnshared(service.Spec)))
        {
            var home = folders.Find(folder => (folder.Path, folder.Slot, folder.LeftAt) == (path, task.Slot, null));
            if (home is not null && home.Node != node)
            {
                folders[folders.IndexOf(home)] = home with { LeftAt = context.Now };
                context.RecordEvent(
                    task,
                    EventType.ServiceFolderLeft,
                    $"{task.Name} has started on node {state.GetNodeName(node)}, and left {HostFolderMessages.FormatLocation(state, home)} behind."
                );
            }

            if (!task.Observed.LocalFolders!.Contains(path))
                folders.RemoveAll(folder => (folder.Path, folder.Slot, folder.Node) == (path, task.Slot, node));
            else if (home?.Node != node)
                folders.Add(new HostFolder(path, task.Slot, node, state.GetNodeName(node)));
        }
    }

    // A folder that is no longer mounted stays on record, because a rollback mounts it again.
    private static bool IsSettled(Snapshot state, Service service, HostFolder folder, List<HostFolder> all) =>
        service.Spec.Placement.SharedFolders?.Contains(folder.Path) == true
        || (
            folder.LeftAt is not null
            && (
                HostFolderRules.IsReleased(state, service, folder)
                || all.Exists(other => other.Slot <= service.Spec.Replicas && other.IsCurrentUseOf(folder))
            )
        );
}
