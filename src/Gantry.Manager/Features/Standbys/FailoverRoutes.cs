using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Backups;
using Gantry.Manager.Features.Backups.Repositories;
using Gantry.Manager.Features.Backups.Restores;
using Gantry.Manager.Features.Volumes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Standbys;

/// <summary>The API route that replaces the lost home of a volume, with its standby copy or its newest backup.</summary>
internal sealed class FailoverRoutes(
    StateStore store,
    NodeClient nodeClient,
    BackupCatalog catalog,
    RestorePlanner planner,
    IdGenerator ids,
    TimeProvider time
) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapMutation(
            VolumeApi.FailOver,
            new RouteMetadata(
                AccessLevel.Operate,
                "Queues an operation that replaces the lost data of a volume with its standby copy or its newest backup. A dry run tells which writes that loses."
            )
            {
                NeedsCurrentState = true,
            },
            FailOverAsync
        );

    /// <returns>The volume with all that a task mounts together with it, and their lost home.</returns>
    private static (VolumeMovePlan Group, NodeId Home) FindLost(Snapshot state, string name, DateTimeOffset now)
    {
        ApiProblemFactory.ThrowIfRestoring(state);
        var volume = state.FindVolume(name) ?? throw ApiProblemFactory.CreateFullNameNotFound("volume", name);
        if (volume.Homes is not [var home])
            throw ApiProblemFactory.CreateRefused(
                $"Volume {name} does not have its data on one node. Use 'gantry backup restore'."
            );
        if (
            !VolumeHomeOperations.IsLost(state, volume, home)
            && state.Find(home.Node) is not { State: NodeState.EngineDown } and not { IsHeldBack: true }
        )
            throw ApiProblemFactory.CreateRefused(
                $"Node {state.GetNodeName(home.Node)}, which has volume {name}, is not known to be down. To change the node without losing writes: gantry volume move {name} --to NODE"
            );
        return RestoreHandler.FindConflict(state, name) is { } conflict
            ? throw ApiProblemFactory.CreateRefused(conflict)
            : (new VolumeMovePlan(state, volume, home.Node, now), home.Node);
    }

    private static IEnumerable<string> DescribeLoss(
        Snapshot state,
        NodeId home,
        DateTimeOffset dataFrom,
        DateTimeOffset now
    )
    {
        var node = state.Find(home);
        var isSilent = node is { State: not NodeState.Ready };
        var seconds = Math.Max(0, (((isSilent ? node!.StateSince : null) ?? now) - dataFrom).TotalSeconds);
        yield return $"The writes since {dataFrom:u} will be lost: about {seconds:0} s of them{(isSilent ? $", until node {node!.Name} went down" : "")}.";
        if (node is not { State: NodeState.Ready })
            yield return $"If node {state.GetNodeName(home)} is only cut off, its task may still be writing. Switch it off if you can. When it returns, its task stops, and its data is kept as a stale copy.";
    }

    private async Task<RestorePlan> FailOverAsync(MutatingApiRequest<VolumeFailoverRequest> request)
    {
        request.RejectPrecondition("A volume");
        var (name, (requested, agreed)) = (request.Http.GetRouteText("volume"), request.ReadBody());
        var (group, _) = FindLost(store.Current, name, time.GetUtcNow());
        var (standby, notes) = await FindStandbyAsync(group, requested, request.Aborted);
        if (standby is null)
            await catalog.SyncAsync(
                store.Current.GetBackedUpStacks().Where(stack => group.Uses.Exists(use => use.Service.Stack == stack)),
                request.Aborted
            );
        return await store.UpdateAsync(
            tx =>
            {
                var change = new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids);
                var (lost, home) = FindLost(tx.State, name, change.Now);
                var plan = Enqueue(change, name, lost.Volumes, standby, requested, notes);
                var dataFrom = plan.Volumes.Min(volume => volume.DataFrom);
                if (dataFrom < agreed)
                    throw ApiProblemFactory.CreateRefused(
                        $"The data of {agreed:u} can no longer be used, only that of {dataFrom:u}. Run the command again."
                    );
                change.RecordEvent(
                    StandbyEventType.FailoverStarted,
                    $"{change.Actor} started a failover of {VolumeMoveTransitions.FormatNames(lost.Volumes)} to node {plan.Volumes[0].Node}, with the data of {dataFrom:u}.",
                    lost.Volumes[0].Stack
                );
                return plan with
                {
                    Warnings = [.. notes, .. DescribeLoss(tx.State, home, dataFrom, change.Now), .. plan.Warnings],
                };
            },
            request.IsDryRun,
            request.Aborted
        );
    }

    private RestorePlan Enqueue(
        ChangeContext change,
        string name,
        List<Volume> volumes,
        VolumeStandby? standby,
        string? node,
        List<string> notes
    )
    {
        var (state, backup) = (change.Tx.State, change.Tx.State.FindBackupWithFiles(name));

        // Also if a backup is newer: its storage may be down, or damaged.
        if (standby is not null)
            return new RestorePlan(
                FailoverHandler.Enqueue(change, volumes, standby.Node, standby.SyncedAt).Batch,
                volumes.ConvertAll(volume => new RestoredVolume(
                    volume.Name,
                    state.GetNodeName(standby.Node),
                    Backup: null,
                    standby.SyncedAt
                )),
                backup?.CreatedAt > standby.SyncedAt && backup.Drill?.Problem is null
                    ?
                    [
                        $"Backup {backup.Id} is newer, from {backup.CreatedAt:u}. To use it instead: gantry backup restore {backup.Id}",
                    ]
                    : []
            );
        if (backup is null)
            throw ApiProblemFactory.CreateRefused(
                $"Volume {name} has neither a standby copy that can be used nor a backup of its files. {string.Join(' ', notes.Append(state.FormatOtherRecovery(name, "NODE --use")))}."
            );
        var saved = backup.Snapshots.Where(snapshot => !snapshot.IsDump).ToList();
        var omitted = volumes.Select(volume => volume.Name).Except(saved.Select(snapshot => snapshot.Volume));
        var selection = new BackupSelection(backup, saved, saved.ConvertAll(snapshot => snapshot.Volume));
        var plan = planner.Enqueue(change, [selection], new RestoreBackupRequest(backup.Id, Node: node));
        return plan with
        {
            Warnings =
            [
                .. plan.Warnings,
                .. omitted.Select(volume =>
                    $"Volume {volume} is not in the backup. Its service waits until you restore or reset it."
                ),
            ],
        };
    }

    // The nodes are asked, because a restored store does not know the last syncs.
    private async Task<(VolumeStandby? Newest, List<string> Notes)> FindStandbyAsync(
        VolumeMovePlan group,
        string? requested,
        CancellationToken ct
    )
    {
        var (state, names) = (store.Current, group.Volumes.ConvertAll(volume => volume.Name));
        var holders = VolumeLocator
            .FindHolders(state, VolumeStandby.GetName(names[0]))
            .Where(node =>
                group.Volumes[0].FindHome(node.Id) is null
                && (requested is null || node == state.ResolveNode(requested))
            )
            .ToLookup(group.FindProblem);
        var results = await nodeClient.CallAsync(
            holders[null],
            new NodeCommand.SettleStandby(names, IsForInstall: true),
            ct
        );
        if (results.Failures is [var (_, failure), ..])
            throw ApiProblemFactory.CreateRefused(
                $"The standby copy cannot be read. {failure.Message} To use a backup instead: gantry backup restore {names[0]}"
            );
        var newest = results
            .Answers.Where(answer => answer.Item2 is not null)
            .Select(answer => new VolumeStandby(answer.Item1.Id, answer.Item2!.Value))
            .MaxBy(copy => copy.SyncedAt);
        return (
            newest,
            [
                .. holders
                    .Where(nodes => nodes.Key is not null)
                    .Select(nodes => $"A standby copy cannot be used. {nodes.Key}"),
            ]
        );
    }
}
