using System.Globalization;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.Features.Data.Backups.Restores;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Standbys;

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
            async request =>
            {
                var plan = await FailOverAsync(request);
                var review = ChangeReview.Destructive(request.Http.GetRouteText("volume"), plan.Effects);
                request.Announce(review with { Tag = $"{plan.Volumes[0].DataFrom:O}" });
                request.ReportOperationProgress(plan.Batch);
                return plan;
            }
        );

    /// <returns>The time of the data in the review that the request confirms; null if it confirms none.</returns>
    private static DateTimeOffset? ParseTag(MutatingApiRequest request)
    {
        if (
            DateTimeOffset.TryParseExact(
                request.IfMatch,
                "O",
                CultureInfo.InvariantCulture,
                DateTimeStyles.None,
                out var dataFrom
            )
        )
            return dataFrom;

        request.RejectPrecondition("A volume");
        return null;
    }

    /// <returns>The volume with all that a task mounts together with it, and their lost home.</returns>
    private static (VolumeMovePlan Group, NodeId Home) FindLost(Snapshot state, string name, DateTimeOffset now)
    {
        ApiProblemFactory.ThrowIfRestoring(state);
        var volume = state.FindVolume(name) ?? throw ApiProblemFactory.CreateFullNameNotFound("volume", name);
        if (FailoverRules.FindRefusal(state, volume) is { } refusal)
            throw refusal;
        var home = volume.Homes[0].Node;
        return (new VolumeMovePlan(state, volume, home, now), home);
    }

    private static IEnumerable<string> DescribeRestore(
        string volume,
        VolumeRestore? restore,
        DateTimeOffset dataFrom,
        bool repeatsRestore
    )
    {
        if (restore is null || dataFrom > restore.At)
            yield break;
        yield return repeatsRestore
            ? $"Volume {volume} was restored from backup {restore.Backup} at {restore.At:u}, and has no later copy. That backup is used again."
            : $"Volume {volume} was restored at {restore.At:u}, and has no later copy. The failover undoes that restore: repeat it afterwards.";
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
        var reviewed = ParseTag(request);
        var name = request.Http.GetRouteText("volume");
        var (requested, agreed) = request.ReadBody();
        var (group, _) = FindLost(store.Current, name, time.GetUtcNow());
        var (standbys, notes) = await FindStandbysAsync(group, requested, request.Aborted);
        if (standbys.TrueForAll(standby => standby.SyncedAt < group.Volumes.Max(volume => volume.Restore?.At)))
            await catalog.SyncAsync(
                store.Current.GetBackedUpStacks().Where(stack => group.Uses.Exists(use => use.Service.Stack == stack)),
                request.Aborted
            );
        return await store.UpdateAsync(
            tx =>
            {
                var change = new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids);
                var (lost, home) = FindLost(tx.State, name, change.Now);
                var (dataFrom, standby, backup) = FailoverRules.SelectSource(
                    tx.State,
                    name,
                    standbys,
                    agreed ?? reviewed
                )
                    ?? throw ApiProblemFactory.CreateRefused(
                        $"Volume {name} has neither a standby copy that can be used nor a backup of its files. {string.Join(' ', notes.Append(tx.State.FormatOtherRecovery(name, "NODE --use")))}."
                    );
                var plan = standby is null
                    ? EnqueueRestore(change, lost.Volumes, backup!, requested)
                    : EnqueueInstall(change, lost.Volumes, standby, backup);
                change.RecordEvent(
                    StandbyEventType.FailoverStarted,
                    $"{change.Actor} started a failover of {VolumeMoveTransitions.FormatNames(lost.Volumes)} to node {plan.Volumes[0].Node}, with the data of {dataFrom:u}.",
                    lost.Volumes[0].Stack
                );
                var restore = tx.State.FindVolume(name)!.Restore;

                // The backup that was restored has the data as it was at the restore.
                var repeatsRestore = standby is null && backup!.Id == restore?.Backup;
                var loss = DescribeLoss(tx.State, home, repeatsRestore ? restore!.At : dataFrom, change.Now);
                List<string> facts = [.. loss, .. notes, .. DescribeRestore(name, restore, dataFrom, repeatsRestore)];
                return plan with { Warnings = [.. facts, .. plan.Warnings], Effects = [.. facts, .. plan.Effects] };
            },
            request.IsDryRun,
            request.Aborted
        );
    }

    private static bool IsOtherLineage(Snapshot state, Volume volume, NodeId node) =>
        DataInventory
            .Read(state)
            .ListOnNodes(volume.Name)
            .Any(copy => copy is { Kind: DataCopyKind.Standby, IsOtherLineage: true } && copy.Node!.Id == node);

    private static RestorePlan EnqueueInstall(
        ChangeContext change,
        List<Volume> volumes,
        VolumeStandby standby,
        VolumeBackup? newer
    )
    {
        var node = change.Tx.State.GetNodeName(standby.Node);
        var warnings = volumes
            .FindAll(volume => IsOtherLineage(change.Tx.State, volume, standby.Node))
            .ConvertAll(volume => new RestoreWarning(
                $"The standby copy of {volume.Name} is of another lineage: it is from before the volume was restored, reset or created again."
            ));
        if (newer is not null)
            warnings.Add(
                new(
                    $"Backup {newer.Id} is newer, from {newer.CreatedAt:u}.",
                    $"To use it instead: gantry backup restore {newer.Id}"
                )
            );
        var plan = new RestorePlan(
            FailoverHandler.Enqueue(change, volumes, standby.Node, standby.SyncedAt).Batch,
            volumes.ConvertAll(volume => new RestoredVolume(volume.Name, node, Backup: null, standby.SyncedAt)),
            []
        )
        {
            Effects =
            [
                $"The standby copy of {Wording.List(volumes.Select(volume => volume.Name))} on node {node} becomes the current data.",
            ],
        };
        return RestoreWarning.AddAll(plan, warnings);
    }

    private RestorePlan EnqueueRestore(ChangeContext change, List<Volume> volumes, VolumeBackup backup, string? node)
    {
        var saved = backup.Snapshots.Where(snapshot => !snapshot.IsDump).ToList();
        var omitted = volumes.Select(volume => volume.Name).Except(saved.Select(snapshot => snapshot.Volume));
        var selection = new BackupSelection(backup, saved, saved.ConvertAll(snapshot => snapshot.Volume));
        var plan = planner.Enqueue(change, [selection], new RestoreBackupRequest(backup.Id, Node: node));
        return RestoreWarning.AddAll(
            plan,
            [
                .. omitted.Select(volume => new RestoreWarning(
                    $"Volume {volume} is not in the backup. Its service waits until you restore or reset it."
                )),
            ]
        );
    }

    // The nodes are asked, because a restored store does not know the last syncs.
    private async Task<(List<VolumeStandby> Standbys, List<string> Notes)> FindStandbysAsync(
        VolumeMovePlan group,
        string? requested,
        CancellationToken ct
    )
    {
        var names = group.Volumes.ConvertAll(volume => volume.Name);
        var holders = FailoverRules.FindHolders(store.Current, group.Volumes[0], requested).ToLookup(group.FindProblem);
        var results = await nodeClient.CallAsync(
            holders[null],
            new NodeCommand.SettleStandby(names, IsForInstall: true),
            ct
        );
        if (results.Failures is [var (_, failure), ..])
            throw ApiProblemFactory
                .CreateRefused($"The standby copy cannot be read. {failure.Message}")
                .WithNextStep(DataNextSteps.RestoreBackup(names[0]));
        var standbys = results
            .Answers.Where(answer => answer.Item2 is not null)
            .Select(answer => new VolumeStandby(answer.Item1.Id, answer.Item2!.Value))
            .ToList();
        return (
            standbys,
            [
                .. holders
                    .Where(nodes => nodes.Key is not null)
                    .Select(nodes => $"A standby copy cannot be used. {nodes.Key}"),
            ]
        );
    }
}
