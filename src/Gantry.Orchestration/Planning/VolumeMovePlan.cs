using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>What has to leave a node together with a volume, and which nodes can take it. Pure.</summary>
internal sealed class VolumeMovePlan
{
    private readonly Snapshot _state;
    private readonly NodeId _source;
    private readonly Lazy<List<(string Service, PlacementRejection Rejection)>> _rejections;

    /// <param name="source">A home of the volume.</param>
    public VolumeMovePlan(Snapshot state, Volume volume, NodeId source, DateTimeOffset now)
    {
        (_state, _source, Volumes) = (state, source, [volume]);
        _rejections = new(() => FindRejections(now));

        // A task needs all its volumes on its node, and so do its sidecars.
        var slots = state
            .Services.SelectMany(s => state.GetUses(s))
            .Where(use => use.FindHome(use.IsGlobal ? source : null)?.Node == source)
            .GroupBy(use => (use.Service.Stack, use.Service.Spec.Container.SidecarOf ?? use.Service.Name, use.Slot))
            .ToList();
        while (slots.Find(slot => slot.Any(use => Volumes.Contains(use.Volume))) is { } joined)
        {
            slots.Remove(joined);
            Uses.AddRange(joined);
            Volumes = [.. Volumes.Union(joined.Select(use => use.Volume)).OrderBy(v => v.Name, StringComparer.Ordinal)];
        }
    }

    /// <summary>The volume and all volumes that a task mounts together with it, sorted by name.</summary>
    public List<Volume> Volumes { get; }

    /// <summary>The slots that mount the volumes on the source node.</summary>
    public List<VolumeUse> Uses { get; } = [];

    /// <returns>Why the volumes cannot move to any node, in one or two sentences; null if they can.</returns>
    public string? FindProblem()
    {
        if (_state.Find(_source)?.State != NodeState.Ready)
            return $"Node {_state.GetNodeName(_source)}, which has the data, is not ready.";
        if (Uses.Find(use => use.IsGlobal) is { } global)
            return $"The global service {global.Service.FullName} has its own volume {global.Volume.Name} on each node, so that volume cannot move.";
        if (DisruptionBudget.IsExceededBy(_state, _state.FindHolders(_source, Volumes)))
            return "Several members of a clustered store share a volume, and would stop at the same time. Stop their stack first, or raise update_config.parallelism.";
        foreach (var (service, folder) in HostFolderRules.FindPinned(_state, _source))
        {
            if (Uses.Exists(use => use.Service.Id == service.Id))
                return $"{service.FullName} also writes to {HostFolderMessages.FormatLocation(_state, folder)}, which would stay behind. "
                    + "Copy that folder yourself, and list it in x-gantry.shared_folders until the volume has moved.";
        }

        return Volumes.Select(FindProblem).FirstOrDefault(problem => problem is not null);
    }

    /// <returns>Why this node cannot take the volumes, in one or two sentences; null if it can.</returns>
    public string? FindProblem(Node target)
    {
        if (Volumes.Find(v => v.FindHome(target.Id) is not null) is { } present)
            return $"Node {target.Name} has current data of its own in volume {present.Name}.";
        if (!target.TakesTasks)
            return $"Node {target.Name} does not accept tasks.";
        if (
            Volumes.Find(v =>
                target.ForeignVolumes.Contains(v.Name) && target.FindMarker(v.Name) is not { Generation: > 0 }
            ) is
            { } foreign
        )
            return $"Node {target.Name} has a volume {foreign.Name} that Gantry did not create. If its data is not needed, remove it with 'gantry volume rm {foreign.Name} --node {target.Name}'.";
        return FindPlacementProblem(target);
    }

    /// <returns>Why a service that uses the volumes cannot run on this node, in one sentence; null if all can.</returns>
    /// <param name="movesWithOthers">Whether the services that these must be with move too.</param>
    public string? FindPlacementProblem(Node target, bool movesWithOthers = false) =>
        _rejections
            .Value.Where(r => r.Rejection.NodeId == target.Id)
            .Where(r => !movesWithOthers || r.Rejection.Filter != NodeFilterKind.Affinity)
            .Select(r => $"Service {r.Service} could not run on node {target.Name}: {r.Rejection.Reason.TrimEnd('.')}.")
            .FirstOrDefault();

    /// <returns>The eligible node with the fewest members of the same store, then with the standby copy, then with the most free disk space; null if there is none.</returns>
    public Node? FindBestTarget() =>
        _state
            .Nodes.Where(node => FindProblem(node) is null)
            .OrderBy(node => Uses.Sum(use => QuorumGroup.CountOnNode(_state, use.Service, node.Id)))
            .ThenBy(node => node.Id != Volumes[0].Standby?.Node)
            .ThenByDescending(node => node.Facts.DiskBytes - node.Usage.DiskUsedBytes)
            .ThenBy(node => node.Name, StringComparer.Ordinal)
            .FirstOrDefault();

    private string? FindProblem(Volume volume)
    {
        if (volume.Move is { IsActive: true } move)
            return $"Volume {volume.Name} is already moving to {_state.GetNodeName(move.To)}. Wait for that, or cancel it with 'gantry volume move {volume.Name} --cancel'.";
        if (volume.Spec.Options.Count > 0)
            return $"Volume {volume.Name} has driver options, so its data is outside of Docker's own folder. Copy it with 'gantry volume backup' and 'gantry volume restore --use'.";
        var problem =
            volume.Homes.Count > 1
                ? VolumeProblem.FindLoss(_state, volume, volume.FindHome(_source)!)
                : VolumeProblem.Find(_state, volume);
        return problem is null ? null : $"{problem.Reason} {problem.Fix}";
    }

    // Affinities between the services still hold if they move together.
    private List<(string, PlacementRejection)> FindRejections(DateTimeOffset now)
    {
        var users = Uses.Where(use => use.Service.OneOffOf is null).Select(use => (use.Service, use.Slot)).ToList();

        // The service that a sidecar runs beside follows its data.
        var hosts =
            from user in users
            let host = _state.FindService(user.Service.Stack, user.Service.Spec.Container.SidecarOf ?? "")
            where host is not null
            select (Service: host, user.Slot);
        var services = users.Concat(hosts).DistinctBy(use => use.Service.Id).ToList();
        return
        [
            .. from use in services
            let task = new ServiceTask(
                default,
                use.Service.Id,
                use.Service.Stack,
                use.Service.Name,
                use.Slot,
                use.Service.Revision,
                _source,
                DesiredTaskState.Running,
                new(TaskState.Pending, now),
                now
            )
            from rejection in PendingTaskScheduler.RankNodes(_state, task, now)?.Refusals ?? []
            where
                rejection.Filter != NodeFilterKind.Volume
                && (rejection.Filter != NodeFilterKind.Affinity || services.Count == 1)
            select (use.Service.FullName, rejection),
        ];
    }
}
