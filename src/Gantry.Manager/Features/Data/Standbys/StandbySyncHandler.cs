using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.VolumeMoves;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Standbys;

/// <summary>Brings the standby copies of a service up to date, with the transfer of a move. See decision 0062.</summary>
internal sealed class StandbySyncHandler(
    MonotonicClock clock,
    NodeClient nodeClient,
    VolumeCopyInspector volumeCopies,
    Func<Snapshot, ServiceTask, AssignedTask?> createAssignment
) : BackupPlanHandler(clock)
{
    /// <summary>The time between attempts while a volume has no copy at all, or its node may lack the image.</summary>
    private static readonly TimeSpan MissingCopyInterval = TimeSpan.FromMinutes(1);

    private readonly MonotonicClock _clock = clock;

    public override NodeOperationType Type => NodeOperationType.SyncStandby;

    public override int MaxConcurrency => 4;

    public override IEnumerable<BackupPlan> FindPlans(Snapshot state) =>
        from service in state.Services
        where service is { IsRemoved: false, FileSpec.Standby: not null }
        let status = state.GetBackupStatus(BackupPlanId.ForStandby(service.FullName))
        let volumes = state
            .GetUses(service)
            .Select(use => use.Volume)
            .Where(volume => StandbyRules.CanSync(state, volume))
            .ToList()
        let isMissing = volumes.Exists(volume => DataInventory.Read(state).FindStandbyTime(volume.Name) is null)
            || HasNewImage(state, service, status)
        let interval = service.FileSpec.Standby!.Interval
        select new BackupPlan(status, Schedule: "", Since: default)
        {
            Service = service,
            Interval = isMissing && interval > MissingCopyInterval ? MissingCopyInterval : interval,
            Timeout = TimeSpan.FromDays(7),
            IsSuspended = volumes is [],
            RestoredAt = volumes.Max(volume => volume.Restore?.At),
        };

    // A sync that fails every minute is one event.
    public override (string Type, string Message)? DescribeFailure(BackupPlan plan, string problem) =>
        plan.Status.Problem == problem
            ? null
            : (StandbyEventType.Failed, $"The standby copy of {plan.Service!.FullName} was not updated. {problem}");

    protected override async Task<PlanResult> RunAsync(
        BackupPlan plan,
        DateTimeOffset backupTime,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        var (service, done, failures) = (plan.Service!, new HashSet<string>(), new List<NodeOperationException>());
        foreach (var name in attempt.State.GetUses(service).Select(use => use.Volume.Name).ToList())
        {
            if (
                done.Contains(name)
                || attempt.State.FindVolume(name) is not { } volume
                || !StandbyRules.CanSync(attempt.State, volume)
            )
                continue;
            var group = new VolumeMovePlan(attempt.State, volume, volume.Homes[0].Node, _clock.GetUtcNow());
            done.UnionWith(group.Volumes.Select(member => member.Name));
            try
            {
                var nodes = (From: volume.Homes[0].Node, To: SelectTarget(attempt.State, group));
                await SyncUntilLostAsync(plan, group.Volumes, nodes, attempt, ct);
            }
            catch (NodeOperationException ex)
            {
                // The other replicas need their copies all the more.
                failures.Add(ex);
            }
        }

        // The next sync is the retry.
        if (failures is [var failure, ..])
            throw new NodeOperationException(failure.Message, failure);
        var isNews = plan.Status is { Problem: not null } or { LastSuccessAt: null };
        return new(
            [],
            isNews ? (StandbyEventType.Ready, $"The standby copy of {service.FullName} is up to date.") : null
        );
    }

    /// <summary>Whether a task has started since the last sync, and the revisions of the service differ in their image.</summary>
    private static bool HasNewImage(Snapshot state, Service service, BackupStatus status) =>
        state
            .GetTasks(service.Id)
            .Any(task => task.IsInService && task.Revision == service.Revision && task.CreatedAt > status.LastSuccessAt)
        && state.GetRevisions(service.Id).DistinctBy(revision => revision.ImageIdentity).Skip(1).Any();

    private static bool IsImagePrepared(Snapshot state, Service service, BackupStatus status) =>
        status.Problem is null && status.LastSuccessAt > service.UpdatedAt && !HasNewImage(state, service, status);

    private static AssignedTask PullOnlyIfMissing(AssignedTask task) =>
        task with
        {
            Container = task.Container with
            {
                PullPolicy =
                    task.Container.PullPolicy == PullPolicy.Always ? PullPolicy.Missing : task.Container.PullPolicy,
                PullAfter = null,
            },
        };

    private static NodeId SelectTarget(Snapshot state, VolumeMovePlan group)
    {
        if (group.Volumes.Find(volume => volume.Homes.Count > 1) is { } perNode)
            throw new NodeOperationException(
                $"Several nodes have data of their own in volume {perNode.Name}. Put {{{{.Task.Slot}}}} into its name, or remove x-gantry.standby."
            );
        if (group.Volumes.Find(volume => volume.Spec.Options.Count > 0) is { } other)
            throw new NodeOperationException(
                $"Volume {other.Name} has driver options, so it cannot have a standby copy."
            );

        // Another node would need all the data, so a short silence is no reason to change.
        var current = group.Volumes[0].Standby is { } standby ? state.Find(standby.Node) : null;
        if (
            current is not null
            && (current.State is NodeState.Suspected or NodeState.Unknown || group.FindProblem(current) is null)
        )
            return current.Id;
        return group.FindBestTarget()?.Id
            ?? throw new NodeOperationException(
                "No other node can run its service. Add a node, or loosen its placement."
            );
    }

    // A failover must not wait for the image, or depend on its registry. No container uses the image there, so each
    // prune removes it.
    private async Task PrepareImageAsync(
        BackupPlan plan,
        List<Volume> volumes,
        (NodeId From, NodeId To) nodes,
        Snapshot state,
        bool isIncremental,
        CancellationToken ct
    )
    {
        var isPrepared = isIncremental && IsImagePrepared(state, plan.Service!, plan.Status);
        var tasks = state.FindHolders(nodes.From, volumes).Select(task => createAssignment(state, task));
        foreach (var task in tasks.OfType<AssignedTask>())
            await nodeClient.CallAsync(
                nodes.To,
                new NodeCommand.PrepareImage(isPrepared ? PullOnlyIfMissing(task) : task),
                ct
            );
    }

    private Task RecordRepairAsync(
        Service service,
        NodeId node,
        int blocks,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        var message =
            $"Repaired the standby copy of {service.FullName} on node {attempt.State.GetNodeName(node)}. Damaged blocks: {blocks}. Check the disk of that node.";
        var repaired = new ClusterEvent(_clock.GetUtcNow(), StandbyEventType.Repaired, message)
        {
            Stack = service.Stack,
            NodeId = node,
        };
        return attempt.UpdateAsync(change => change.Tx.AddEvent(repaired), ct);
    }

    // A stream to a node that is cut off does not end by itself.
    private async Task SyncUntilLostAsync(
        BackupPlan plan,
        List<Volume> volumes,
        (NodeId From, NodeId To) nodes,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var lost = attempt.WaitUntilAsync(state => FindLost(state) is not null, stopCts.Token);
        var syncing = SyncAsync(plan, volumes, nodes, attempt, stopCts.Token);
        await Task.WhenAny(lost, syncing);
        await stopCts.CancelAsync();
        await Task.WhenAll(lost, syncing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!syncing.IsCompletedSuccessfully && lost.IsCompletedSuccessfully)
            throw new NodeOperationException($"Node {FindLost(attempt.State) ?? "of the copy"} is unreachable.");
        await syncing;

        string? FindLost(Snapshot state) =>
            ((NodeId[])[nodes.From, nodes.To])
                .Where(node => state.Find(node)?.State is null or NodeState.Down)
                .Select(node => state.GetNodeName(node))
                .FirstOrDefault();
    }

    private async Task SyncAsync(
        BackupPlan plan,
        List<Volume> volumes,
        (NodeId From, NodeId To) nodes,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        var syncedAt = _clock.GetUtcNow();
        if (await TrySyncAsync(plan, volumes, nodes, syncedAt, attempt, ct))
            return;

        // A sync that finds damage leaves no copy for a failover, so the repair does not wait for the interval.
        if (!await TrySyncAsync(plan, volumes, nodes, syncedAt.AddMilliseconds(1), attempt, ct))
            throw StandbyCalls.CreateDamageException(volumes);
    }

    /// <param name="syncedAt">Identifies the sync.</param>
    /// <inheritdoc cref="StandbyCalls.TryCommitAsync" path="/returns"/>
    private async Task<bool> TrySyncAsync(
        BackupPlan plan,
        List<Volume> volumes,
        (NodeId From, NodeId To) nodes,
        DateTimeOffset syncedAt,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        var service = plan.Service!;
        var maxPause = service.FileSpec.Standby!.MaxPause ?? StandbyPolicy.DefaultMaxPause;
        await StandbyCalls.KeepOtherDataAsync(
            nodeClient,
            nodes,
            volumes,
            write => attempt.UpdateAsync(change => write(change.Tx), ct),
            syncedAt,
            ct
        );
        await using var relay = new VolumeCopyRelay();
        var target = await StandbyCalls.ConnectAsync(relay, nodeClient, nodes, volumes, syncedAt, maxPause, ct);
        if (!target.HasCopy)
            await RecordAsync(volume => volume.Standby?.Node == nodes.To ? null : volume.Standby);
        await VolumeCopyRelay.CopyAheadAsync(() => relay.CopyPassAsync(isFinal: false, progress: null, ct));
        await relay.CopyPassAsync(isFinal: true, progress: null, ct);
        if (!await StandbyCalls.TryCommitAsync(nodeClient, nodes.To, volumes, syncedAt, ct))
            return false;

        if (target.DamagedBlocks > 0)
            await RecordRepairAsync(service, nodes.To, target.DamagedBlocks, attempt, ct);
        if (!relay.IsIncremental)
            await volumeCopies.RefreshAsync(volumes.ConvertAll(volume => VolumeStandby.GetName(volume.Name)), ct);
        await RecordAsync(volume => volume.FindHome(nodes.To) is null ? new(nodes.To, syncedAt) : null);

        await PrepareImageAsync(plan, volumes, nodes, attempt.State, relay.IsIncremental, ct);
        return true;

        Task RecordAsync(Func<Volume, VolumeStandby?> getStandby) =>
            attempt.UpdateAsync(
                change =>
                {
                    foreach (
                        var volume in volumes.Select(volume => change.Tx.State.FindVolume(volume.Name)).OfType<Volume>()
                    )
                        change.Tx.Put(volume with { Standby = getStandby(volume) });
                },
                ct
            );
    }
}
