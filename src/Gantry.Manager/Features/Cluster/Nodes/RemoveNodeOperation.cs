using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>
/// Removes a node from the cluster. Its certificate is refused as soon as the removal is committed, since each request
/// looks its node up; its tasks are replaced in the next round.
/// </summary>
internal sealed class RemoveNodeOperation(StateStore store, TimeProvider time)
{
    private const int MaxVolumesShown = 5;

    /// <param name="force">Removes the node even if something would be lost.</param>
    public ValueTask<Node> RunAsync(
        NodeId id,
        bool force,
        NodeEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => store.UpdateAsync(tx => Apply(tx, id, force, condition, call.Actor, time.GetUtcNow()), call.IsDryRun, ct);

    internal static Node Apply(
        Transaction tx,
        NodeId id,
        bool force,
        NodeEtagPrecondition condition,
        Actor actor,
        DateTimeOffset now
    )
    {
        if (tx.State.Find(id) is not { } node)
            throw ApiProblemFactory.CreateNotFound($"Node '{id}' no longer exists. List nodes with 'gantry node ls'.");
        if (condition.Check(node) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if (node is { IsManager: true, KeyHash: null })
            throw ApiProblemFactory
                .CreateRefused($"Node {node.Name} is the server's own worker and cannot be removed.")
                .WithNextStep(NextSteps.DrainNode(node.Name));
        if (tx.State.FindMember(id) is not null)
            throw ApiProblemFactory
                .CreateRefused($"Node {node.Name} is a manager, which must be demoted first.")
                .WithNextStep(NextSteps.DemoteNode(node.Name));
        if (!force)
            ThrowIfInUse(tx.State, node);

        tx.Remove(id);
        tx.Put(tx.State.Settings.Revoke(node, now));
        tx.Remove(StoredObjectKey.FromImages(id));
        var tasks = tx.Base.CountReservingTasks(id);
        var rest = tasks == 0 ? "" : $" Its {(tasks == 1 ? "task is" : $"{tasks} tasks are")} replaced on other nodes.";
        tx.AddEvent(
            actor.CreateEvent(now, EventType.NodeRemoved, $"{actor} removed node {node.Name}.{rest}") with
            {
                NodeId = id,
            }
        );
        return node;
    }

    /// <summary>Returns what the removal of a node leaves behind.</summary>
    public static IEnumerable<string> FindWarnings(Snapshot state, Node node)
    {
        if (FindVolumeData(state, node) is var (loss, _))
            yield return $"{loss} To get the data back, join the machine again.";
        if (DescribeBackups(state, node) is { } backups)
            yield return backups;
        if (node.State is NodeState.Suspected or NodeState.Incompatible && state.CountReservingTasks(node.Id) > 0)
            yield return $"The containers on {node.Name} may run beside their replacements until its worker reaches a manager. Stop the worker there, and run 'gantry worker uninstall'.";
    }

    /// <summary>Says which data the cluster loses with the node; null if none.</summary>
    public static string? DescribeLoss(Snapshot state, Node node) => FindLoss(state, node)?.Loss;

    private static void ThrowIfInUse(Snapshot state, Node node)
    {
        var tasks = state.CountReservingTasks(node.Id);
        var isIdle = tasks == 0 && (node.Availability == NodeAvailability.Drain || node.State == NodeState.Unknown);
        var use = node.State == NodeState.Down || isIdle ? null : DescribeUse(node, tasks);
        if (FindLoss(state, node) is var (loss, fix))
            throw ApiProblemFactory
                .CreateRefused($"{use} {loss}".TrimStart())
                .WithNextStep(NextSteps.ForceNodeRemoval(node.Name, fix));
        if (use is not null)
            throw ApiProblemFactory.CreateRefused(
                $"{use} Use --force to remove it anyway; its tasks are then replaced on other nodes."
            );
    }

    private static string DescribeUse(Node node, int tasks) =>
        node.Availability == NodeAvailability.Drain
            ? $"Node {node.Name} is drained but still has {(tasks == 1 ? "a task" : $"{tasks} tasks")}. Run 'gantry node drain {node.Name}' to see which tasks are left and why."
            : $"Node {node.Name} is not down and may still run tasks. Drain it first with 'gantry node drain {node.Name}'.";

    private static (string Loss, string Fix)? FindLoss(Snapshot state, Node node) =>
        FindVolumeData(state, node)
        ?? (
            DescribeBackups(state, node) is { } backups
                ? (backups, "Make new ones first with 'gantry backup run STACK'")
                : null
        );

    // Without S3, backups are on the disk of the manager that led when they were made.
    private static string? DescribeBackups(Snapshot state, Node node)
    {
        var services = state
            .GetAll<VolumeBackup>()
            .GroupBy(backup => backup.Service, (_, backups) => backups.MaxBy(backup => backup.CreatedAt)!)
            .Where(newest => state.FindByName<BackupRepository>(newest.Repository)?.Manager == node.Id)
            .Select(newest => newest.Service)
            .ToList();
        return services.Count == 0
            ? null
            : $"The newest backups of {string.Join(", ", services)} are on the disk of node {node.Name}, and cannot be restored after its removal.";
    }

    private static (string Loss, string Fix)? FindVolumeData(Snapshot state, Node node)
    {
        if (state.Volumes.FirstOrDefault(v => v.Spec.SharedOn == node.Name) is { } shared)
            return (
                $"Node {node.Name} has the only copy of the data of shared volume {shared.Name}.",
                "Back the volume up and remove it first"
            );

        var volumes = state
            .Volumes.Where(v =>
                !v.IsRemoved && v.FindHome(node.Id) is { } home && (home.Slots.Count > 0 || v.Homes.Count == 1)
            )
            .Select(v => v.Name)
            .ToList();
        if (volumes.Count == 0)
            return FindOtherData(state, node);
        var copied = volumes.Find(name => DataInventory.Read(state).FindStandbyTime(name) is not null);
        var (noun, pronoun) = volumes.Count == 1 ? ("volume", "it") : ("volumes", "them");
        var more = volumes.Count > MaxVolumesShown ? $" and {volumes.Count - MaxVolumesShown} more" : "";
        return (
            $"Node {node.Name} has the only copy of the data of {noun} {string.Join(", ", volumes.Take(MaxVolumesShown))}{more}: after the removal, services that use {pronoun} wait until you restore a backup or reset {pronoun}.",
            copied is not null && node.State == NodeState.Down
                ? $"Volume {copied} has an older standby copy: use it first with 'gantry volume failover {copied}'"
                : "Move the data first with 'gantry volume move'"
        );
    }

    private static (string Loss, string Fix)? FindOtherData(Snapshot state, Node node)
    {
        var data = DataInventory.Read(state);
        var copies = data.OnNodes.Concat(state.Services.SelectMany(data.ListHostFolders));
        if (DataLoss.Find(state, [.. copies.Where(copy => copy.Node!.Id == node.Id)]).FirstOrDefault() is not { } loss)
            return null;

        var (subject, service) = (loss.Copy.Subject, loss.Services[0]);
        if (loss.Copy.Kind == DataCopyKind.HostFolder)
            return (
                $"Node {node.Name} has the folder {subject} of {service}, which waits for it after the removal.",
                "Copy the folder to another node first, and deploy the service with the constraint node.name == NODE"
            );
        return (
            $"Node {node.Name} has a copy of volume {subject} that {service} waits for.",
            $"Use it first as 'gantry explain {service}' shows"
        );
    }
}
