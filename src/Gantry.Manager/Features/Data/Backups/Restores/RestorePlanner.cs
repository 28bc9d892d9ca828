using System.Text.RegularExpressions;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>Checks a restore, decides where its data goes, and queues its operations.</summary>
internal sealed partial class RestorePlanner(RepositoryGateway gateway, DataKeyCipher cipher, MonotonicClock clock)
{
    /// <exception cref="ApiProblemException">There is no such backup, or the restore is not possible.</exception>
    public RestorePlan Enqueue(ChangeContext change, RestoreBackupRequest request, RequestContext call)
    {
        var selections = BackupSelection.Find(
            change.Tx.State,
            request.Target,
            request.At ?? clock.Wall.GetUtcNow(),
            request.As
        );
        var refresh = StackRefresh.Find(change.Tx.State, cipher, request, selections);
        if (request.CopiesSecrets && refresh is null)
            throw ApiProblemFactory.CreateRefused("Secrets are copied only into another stack. Name it with --as.");
        var plan = Enqueue(change, selections, request with { Path = request.Path?.Trim('/') }, refresh);
        if (refresh is null)
            return plan;

        plan = refresh.DescribeSecrets(plan, request.CopiesSecrets);
        return refresh.FindDanger(request.CopiesSecrets) is { } danger ? Guard(change, plan, danger, call) : plan;
    }

    /// <inheritdoc cref="Enqueue(ChangeContext, RestoreBackupRequest, RequestContext)"/>
    public RestorePlan Enqueue(
        ChangeContext change,
        List<BackupSelection> selections,
        RestoreBackupRequest request,
        StackRefresh? refresh = null
    )
    {
        var (state, batch) = (change.Tx.State, new NodeOperationBatch(change));
        ApiProblemFactory.ThrowIfRestoring(state);
        var (volumes, warnings) = (new List<RestoredVolume>(), new List<RestoreWarning>());

        // Without the option, the commands in the warnings would replace the data of production.
        var options = request.As is null ? "" : $" --as {request.As}";
        var placed = selections.ConvertAll(selection => (selection, SelectNode(state, selection, request, change.Now)));
        foreach (var (selection, node) in placed)
        {
            var backup = selection.Backup;
            var problem = FindProblem(state, selection, node, request, isAlone: selections.Count == 1, refresh)
                ?? gateway.FindProblem(state, state.GetRepository(backup), node.Id)
                ?? FindPlacementProblem(state, selection, node, isAlone: selections.Count == 1, change.Now);
            if (problem is not null)
                throw ApiProblemFactory.CreateRefused(problem);
            RestoreHandler.Enqueue(batch, selection, node.Id, request.Path, SelectSecrets(selection, request, refresh));
            volumes.AddRange(
                selection.Targets.Select(name => new RestoredVolume(name, node.Name, backup.Id, backup.CreatedAt))
            );
            warnings.AddRange(FindWarnings(selection, options));
            warnings.AddRange(
                selection.Snapshots.SelectMany(snapshot => FindHistoryWarnings(state, backup, snapshot, options))
            );
            if (request.As is null)
                warnings.AddRange(
                    request.Path is { } path ? [new(DescribeRestart(path))] : FindReplacementWarnings(state, selection)
                );
        }

        if (
            volumes.CountBy(volume => (volume.Name, volume.Node)).FirstOrDefault(pair => pair.Value > 1).Key.Name is
            { } twice
        )
            throw ApiProblemFactory.CreateRefused(
                $"Several nodes had data of their own in volume {twice}. Restore their backups one by one, by ID and with --node."
            );
        warnings.AddRange(
            DescribeMoments(selections).Concat(DescribeContainerPath(state, selections[0], request.Path))
        );
        if (state.FindStack(request.Target) is not null)
            warnings.AddRange(DescribeOmitted(state, request.Target, selections));

        // It could move the data while that is read, and a service may be down until then.
        foreach (
            var other in selections
                .Select(s => s.Backup.Stack)
                .Distinct()
                .SelectMany(state.FindRepositoryUsers)
                .Where(o => o.Type == NodeOperationType.MaintainRepository)
        )
            RepositoryMaintenanceHandler.Postpone(change, other);
        RecordStart(change, selections[0].Backup.Stack, volumes);
        var plan = new RestorePlan(batch.Id, volumes, [])
        {
            Effects = RestoreReviews.ListEffects(state, volumes, request.Path),
        };
        return RestoreWarning.AddAll(plan, warnings);
    }

    // A role in one stack must not learn the names of another's volumes, so each stack gets an event of its own.
    private static void RecordStart(ChangeContext change, string origin, List<RestoredVolume> volumes)
    {
        var byStack = volumes.ToLookup(volume => change.Tx.State.FindVolume(volume.Name)?.Stack ?? origin);
        foreach (var own in byStack)
            change.RecordEvent(
                BackupEventType.RestoreStarted,
                $"{change.Actor} started to restore {string.Join(", ", own.Select(v => $"{v.Name} from backup {v.Backup}"))}.",
                own.Key
            );

        if (!byStack.Contains(origin))
            change.RecordEvent(
                BackupEventType.RestoreStarted,
                $"{change.Actor} started to restore backup {string.Join(", ", volumes.Select(v => v.Backup).Distinct())} into another stack.",
                origin
            );
    }

    private static RestorePlan Guard(ChangeContext change, RestorePlan plan, Danger danger, RequestContext call)
    {
        if (!call.AcceptedDangers.Contains(danger.Name))
            return call.IsDryRun
                ? plan with
                {
                    Dangers = [danger],
                }
                : throw new ApiProblemException(Danger.ToProblem([danger]));
        change.RecordEvent(
            EventType.StackDangerAccepted,
            $"{change.Actor} accepted {danger.Name}. {danger.Message}",
            danger.Subject
        );
        return plan;
    }

    /// <returns>The secrets to copy with the data; null if there are none.</returns>
    private static Dictionary<string, string>? SelectSecrets(
        BackupSelection selection,
        RestoreBackupRequest request,
        StackRefresh? refresh
    ) => request.CopiesSecrets && refresh?.FindSecrets(selection) is { Count: > 0 } secrets ? secrets : null;

    private static Node SelectNode(
        Snapshot state,
        BackupSelection selection,
        RestoreBackupRequest request,
        DateTimeOffset now
    )
    {
        if (request.Node is { } name)
            return state.ResolveNode(name);
        var (backup, target) = (
            selection.Backup,
            selection.Targets.Find(t => state.FindVolume(t) is { Homes.Count: > 0 }) ?? selection.Targets[0]
        );
        if (HostFolderRestoreRules.FindNode(state, backup, target) is { } owner)
            return owner;
        var origin = state.FindNode(backup.Node);
        if (state.FindVolume(target) is not { Homes: [_, ..] homes } volume)
            return state
                .FindCopies(target)
                .Select(copy => copy.Node)
                .Concat(state.Nodes.OrderByDescending(node => node == origin).ThenByDescending(node => node.TakesTasks))
                .FirstOrDefault(node => node is { State: NodeState.Ready, HasNoWorker: false })
                ?? throw ApiProblemFactory.CreateRefused("No node is ready. Run 'gantry node ls' to see why.");

        var home = backup.IsPerNode || homes.Count > 1 ? volume.FindHome(origin?.Id) : homes[0];
        return (
            home is null ? null
            : state.Find(home.Node) is { State: not NodeState.Down } node ? node
            : new VolumeMovePlan(state, volume, home.Node, now).FindBestTarget()
        )
            ?? throw ApiProblemFactory.CreateRefused(
                $"The node that had volume {target} is gone, and no other is known to fit. Restore backup {backup.Id} with --node."
            );
    }

    private static string? FindProblem(
        Snapshot state,
        BackupSelection selection,
        Node node,
        RestoreBackupRequest request,
        bool isAlone,
        StackRefresh? refresh
    )
    {
        if (node.State != NodeState.Ready)
            throw ApiProblemFactory
                .CreateRefused($"Node {node.Name} is not ready. Wait for it, or choose another node.")
                .WithNextStep(DataNextSteps.CheckNode(node.Name));
        return FindPathProblem(request.Path, isAlone && selection.Snapshots.Count <= 1)
            ?? selection.Targets.Select(FindTargetProblem).FirstOrDefault(problem => problem is not null);

        string? FindTargetProblem(string name)
        {
            var isRefreshed = refresh?.Replaces(name) is true;
            if (request.As is not null && !isRefreshed)
                return FindNameProblem(state, name);
            if (HostPaths.IsPath(name))
                return HostFolderRestoreRules.FindProblem(state, selection.Backup, name, request.Path);
            return CopyRules.FindRestoreProblem(state, name)
                ?? FindReplacementProblem(
                    state,
                    name,
                    node,
                    request.Path,
                    isAlone || (isRefreshed && !refresh!.NeedsStop())
                );
        }
    }

    private static string? FindPathProblem(string? path, bool hasOneVolume)
    {
        if (path is null)
            return null;
        if (!hasOneVolume)
            return $"Several volumes could have /{path}. Name the volume instead.";
        return path.Split('/').Any(part => part is "" or "." or ".." || part.Any(char.IsControl))
            ? $"'{path}' is not a path in a volume. Write it from the volume's root, for example uploads/logo.png."
            : null;
    }

    // The services follow the restored data, and would stop on a node where they work.
    private static string? FindPlacementProblem(
        Snapshot state,
        BackupSelection selection,
        Node node,
        bool isAlone,
        DateTimeOffset now
    ) =>
        (
            from volume in selection.Targets.Select(state.FindVolume)
            where
                volume is { Homes: [var home] }
                && home.Node != node.Id
                && state.Find(home.Node)?.State == NodeState.Ready
            let problem = new VolumeMovePlan(state, volume, volume.Homes[0].Node, now).FindPlacementProblem(
                node,
                movesWithOthers: !isAlone
            )
            where problem is not null
            select $"{problem} Restore the volume on another node, or under another name."
        ).FirstOrDefault();

    private static string? FindNameProblem(Snapshot state, string name) =>
        !VolumeNameRegex().IsMatch(name) ? $"'{name}' is not a valid name for a volume."
        : VolumeItemMapper.IsNameTaken(state, name) ? $"Volume {name} exists already. Choose another name."
        : null;

    private static string? FindReplacementProblem(Snapshot state, string name, Node node, string? path, bool isAlone)
    {
        var volume = state.FindVolume(name);
        if (VolumeLocator.FindConflict(state, name) is { } conflict)
            return conflict;
        if (path is not null)
            return volume?.FindHome(node.Id) is { } home && !VolumeHomeOperations.IsLost(state, volume, home)
                ? null
                : $"Node {node.Name} does not have the data of volume {name}. Restore the file under another name, or restore the whole volume.";

        // Restored and running members of one store, or services of one application, would exchange their data.
        var obstacle = VolumeLocator.FindRestoreObstacle(state, name, isAlone ? node : null, isForced: isAlone);
        if (obstacle is null || volume is not { IsRemoved: false, Stack: { } stack })
            return obstacle;

        var reason = isAlone ? "every node can mount it" : "is restored together with others";
        throw ApiProblemFactory
            .CreateRefused($"Volume {name} is in use, and {reason}.")
            .WithNextStep(DataNextSteps.StopStackFirst(stack));
    }

    private static IEnumerable<RestoreWarning> FindWarnings(BackupSelection selection, string options)
    {
        var backup = selection.Backup;
        if (backup.Drill is { Problem: { } problem })
            yield return new($"Backup {backup.Id} has failed its drill. {problem}");
        foreach (var snapshot in selection.Snapshots.Where(snapshot => snapshot.Files == 0))
            yield return new(
                $"Volume {snapshot.Volume} has no files in backup {backup.Id}.",
                $"To use an earlier one: gantry backup restore {snapshot.Volume} --at TIME{options}"
            );
        if (selection.Snapshots.Exists(snapshot => snapshot.IsDump))
            yield return new(
                $"A dump becomes a volume with one file, and is not loaded.",
                $"To load it, pipe 'gantry backup cat {backup.Id}' into the database's client."
            );
    }

    // The newest backup is often not the wanted one: it may be of a volume that was emptied or created again.
    private static IEnumerable<RestoreWarning> FindHistoryWarnings(
        Snapshot state,
        VolumeBackup backup,
        BackupSnapshot snapshot,
        string options
    )
    {
        var earlier = state
            .GetAll<VolumeBackup>()
            .Where(other =>
                other.CreatedAt < backup.CreatedAt
                && other.CopyName == backup.CopyName
                && other.Snapshots.Any(s => s.Volume == snapshot.Volume)
            )
            .OrderByDescending(other => other.CreatedAt)
            .ToList();
        if (state.IsOtherLineage(backup, snapshot))
            yield return new(
                $"Backup {backup.Id} is of another lineage than the current data, which was restored, reset or created again since."
            );
        else if (earlier.Find(other => other.HasOtherLineage(backup)) is { } last)
            yield return new(
                $"There are earlier backups of another lineage, which may have data that this one lacks. The last has {ByteSizeFormatter.Format(last.Snapshots.Sum(s => s.Bytes))}, from {last.CreatedAt:u}.",
                $"To use it: gantry backup restore {last.Id}{options}"
            );
        if (
            earlier.Find(other => other.PrecedesShrink) is { } larger
            && BackupRetention.DescribeShrink(larger, backup) is { } shrink
        )
            yield return new($"{shrink}", $"To use the larger one: gantry backup restore {larger.Id}{options}");
    }

    private static IEnumerable<RestoreWarning> DescribeContainerPath(
        Snapshot state,
        BackupSelection selection,
        string? path
    ) =>
        from service in state.GetServices(selection.Backup.Stack)
        from mount in service.Container.Mounts
        where selection.Snapshots.Exists(snapshot => snapshot.Volume == mount.Source)
        where $"/{path}".StartsWith($"{mount.Target}/", StringComparison.Ordinal)
        select new RestoreWarning(
            $"The path counts from the volume's root. The file that {service.FullName} sees as /{path} has the path {path![mount.Target.Length..]}."
        );

    private static string DescribeRestart(string path) =>
        $"If /{path} exists, the tasks that use the volume are stopped while it is replaced. Otherwise they keep running: restart a program that still has the deleted file open.";

    private static IEnumerable<RestoreWarning> FindReplacementWarnings(Snapshot state, BackupSelection selection)
    {
        var backup = selection.Backup;
        var service = state.Services.FirstOrDefault(candidate => backup.BelongsTo(candidate.FullName));
        var homes = selection.Targets.SelectMany(name => state.FindVolume(name)?.Homes ?? []);
        if (homes.Any(home => state.Find(home.Node) is not { State: NodeState.Ready }))
            yield return new(OldHomeWarning.Text);
        if (backup.Snapshots.Except(selection.Snapshots).Any(other => !other.IsDump))
            yield return new(
                $"Backup {backup.Id} has more volumes, which may belong with this data.",
                $"To restore all: gantry backup restore {backup.Id}"
            );
        if (state.FindDump(selection.Targets[0]) is { } dump && dump.CreatedAt > backup.CreatedAt)
            yield return new(
                $"{dump.Service} has a newer dump, from {dump.CreatedAt:u}.",
                $"To read it: gantry backup cat {dump.Id}"
            );
        if (service is not null && service.Revision != backup.Revision)
            yield return new(
                $"The data is from revision {backup.Revision} of {backup.Service}, with image {backup.Image}. The service is now at revision {service.Revision}."
            );
    }

    private static IEnumerable<RestoreWarning> DescribeMoments(List<BackupSelection> selections)
    {
        var backups = selections.ConvertAll(selection => selection.Backup);
        var (first, last) = (backups.Min(backup => backup.CreatedAt), backups.Max(backup => backup.CreatedAt));
        if (backups.Count > 1 && (first != last || backups.Exists(backup => !backup.IsOfStackMoment)))
            yield return new(
                $"These backups were saved separately, between {first:u} and {last:u}, so their data may not match.",
                "'gantry backup ls' marks those of one moment; choose one with --at."
            );
    }

    private static IEnumerable<RestoreWarning> DescribeOmitted(
        Snapshot state,
        string stack,
        List<BackupSelection> selections
    ) =>
        state
            .Volumes.Where(volume => volume.Stack == stack && volume.Homes.Count > 0)
            .Select(volume => volume.Name)
            .Except(selections.SelectMany(selection => selection.Snapshots).Select(snapshot => snapshot.Volume))
            .Select(name => new RestoreWarning($"Volume {name} has no backup of its files, and stays as it is."));

    // source: moby, daemon/names
    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,199}\z")]
    private static partial Regex VolumeNameRegex();
}
