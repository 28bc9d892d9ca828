using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.Orchestration.Planning.Conditions;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Features.Volumes;

/// <summary>Converts volumes to their API representation. Pure.</summary>
internal static class VolumeItemMapper
{
    /// <summary>Returns the volumes of stacks, then those that removed stacks have left on their nodes.</summary>
    public static IEnumerable<VolumeItem> GetAll(Snapshot state)
    {
        var (users, backups) = (GetUsers(state), GetBackupTimes(state));
        var retained = state
            .Nodes.SelectMany(n => n.MadeVolumes ?? [])
            .Select(v => v.Name)
            .Distinct()
            .Where(name => state.FindVolume(name) is null)
            .Order(StringComparer.Ordinal);
        return state
            .Volumes.Where(v => !VolumeNameTemplate.IsTemplate(v.Name))
            .Select(v => ToItem(state, v, users, backups))
            .Concat(retained.Select(name => FindRetained(state, name)).OfType<VolumeItem>());
    }

    /// <returns>Null if <see cref="GetAll"/> has no volume of this name.</returns>
    public static VolumeItem? Find(Snapshot state, string name) =>
        VolumeNameTemplate.IsTemplate(name) ? null
        : state.FindVolume(name) is { } volume ? ToItem(state, volume, GetUsers(state), GetBackupTimes(state))
        : FindRetained(state, name);

    /// <summary>Whether the cluster or a node has a volume of this name, or a template that stands for it.</summary>
    public static bool IsNameTaken(Snapshot state, string name) =>
        state.Volumes.Any(volume => VolumeNameTemplate.Matches(volume.Name, name))
        || Find(state, name) is not null
        || state.Nodes.Any(node => node.ForeignVolumes.Contains(name));

    private static ILookup<string, string> GetUsers(Snapshot state) =>
        (
            from service in state.Services
            where !service.IsRemoved && !JobRunQueries.IsFinishedCommand(state, service)
            from name in service.GetVolumes(service.Spec.Container)
            from slot in VolumeNameTemplate.IsTemplate(name) ? state.GetSlots(service) : [default]
            select (Volume: VolumeNameTemplate.Expand(name, slot.Number, slot.Node), service.FullName)
        )
            .OrderBy(user => user.FullName, StringComparer.Ordinal)
            .ToLookup(user => user.Volume, user => user.FullName);

    /// <summary>Returns when each volume was backed up, and when each service was dumped. Other lineages and lost backups do not count.</summary>
    private static ILookup<(string Name, bool IsDump), DateTimeOffset?> GetBackupTimes(Snapshot state) =>
        state
            .GetAll<VolumeBackup>()
            .Where(backup => !state.IsOnLostNode(backup.Repository))
            .Where(backup => state.FindByName<BackupRepository>(backup.Repository)?.IsDamaged is not true)
            .SelectMany(backup => backup.Snapshots, (backup, snapshot) => (backup, snapshot))
            .Where(pair => !state.IsOtherLineage(pair.backup, pair.snapshot))
            .ToLookup(
                pair => (pair.snapshot.IsDump ? pair.backup.Service : pair.snapshot.Volume, pair.snapshot.IsDump),
                pair => (DateTimeOffset?)pair.backup.CreatedAt
            );

    private static VolumeItem ToItem(
        Snapshot state,
        Volume volume,
        ILookup<string, string> users,
        ILookup<(string Name, bool IsDump), DateTimeOffset?> backups
    )
    {
        var nodes = state.IsLocal(volume) ? volume.Homes.Select(home => home.Node) : volume.Nodes;

        // After a restore, the store may take the copy with the newest data for a stale one.
        var newer = state.FindNewerCopies(volume);
        var rejoined = state
            .FindCopies(volume.Name)
            .Where(copy => copy.IsFormerHome(state, volume))
            .Select(copy => copy.Node.Id);
        var standby = state.FindStandby(volume);
        var backedUpAt = backups[(volume.Name, false)].Max();
        var conditions = VolumeConditions.Derive(state, volume);
        return new VolumeItem(
            volume.Name,
            volume.Stack,
            volume.Spec.Driver,
            volume.Spec.External,
            GetNames(state, nodes.Union(newer).Union(rejoined)),
            [.. users[volume.Name]]
        )
        {
            Drift = NodeNameMapper.IndexByName(state, NetworkAndVolumeDriftDetector.Detect(state, volume.Spec)),
            IsStandalone = volume.IsStandalone,
            SharedOn = volume.Spec.SharedOn,
            Kept =
                volume is { Stack: null, Spec.External: false, IsStandalone: false }
                && !HasPrefixOfStack(state, volume.Name),
            Labels = volume.Spec.Labels,
            StaleNodes = GetNames(state, volume.StaleNodes.Except(newer)),
            BackedUpAt = backedUpAt,
            DumpedAt = FindDumpTime(
                state,
                volume.Name,
                users[volume.Name].SelectMany(service => backups[(service, true)])
            ),
            LacksBackup = backedUpAt is null && users.Contains(volume.Name) && volume.Spec.IsPersistent,
            StandbyNode = standby is null ? null : state.GetNodeName(standby.Node),
            StandbySyncedAt = standby?.SyncedAt,
            IsStandbyOtherLineage = standby is not null && state.IsOtherLineage(volume, standby),
            KeptCopies = volume.StaleNodes is [] ? null : FindKeptCopies(state, volume.Name),
            Conditions = conditions,
            Problem = conditions is [var problem, ..] ? $"{problem.Message} {problem.Fix}" : volume.Spec.WaitReason,
            Move = volume.Move is not { } move
                ? null
                : new VolumeMoveItem(
                    move.Id,
                    state.GetNodeName(move.From),
                    state.GetNodeName(move.To),
                    move.Phase,
                    state.FindMoving(move.Id).ConvertAll(v => v.Name),
                    move.CopiedBytes,
                    move.TotalBytes,
                    move.Message
                )
                {
                    Operation = move.Operation,
                    WaitReason =
                        move.Phase == VolumeMovePhase.Copying ? DisruptionBudget.FindWaitReason(state, move) : null,
                },
        };
    }

    // Finding the writers of a volume reads all services.
    private static DateTimeOffset? FindDumpTime(
        Snapshot state,
        string volume,
        IEnumerable<DateTimeOffset?> dumpsOfUsers
    ) => dumpsOfUsers.Any() ? state.FindDump(volume)?.CreatedAt : null;

    // Nothing is stored about a removed stack any more; its remaining volumes are known only from what the nodes
    // report.
    private static VolumeItem? FindRetained(Snapshot state, string name)
    {
        var created = state
            .Nodes.SelectMany(node =>
                (node.MadeVolumes ?? []).Where(v => v.Name == name).Select(v => (Node: node, v.Driver, v.Stack))
            )
            .ToList();
        var byStaleness = created.ToLookup(
            m => m.Node.FindMarker(name)?.State == VolumeCopyState.Stale,
            m => m.Node.Id
        );
        var original = SetAsideVolumeName.FindOriginal(name) is { } copied ? state.FindVolume(copied) : null;
        var stack = original?.Stack
            ?? created
                .Select(m => m.Stack)
                .FirstOrDefault(owner => owner is not null && state.FindStack(owner) is not null);
        return created.Count == 0
            ? null
            : new VolumeItem(name, stack, created[0].Driver, false, GetNames(state, byStaleness[false]), [])
            {
                Kept =
                    original is null && stack is null && !(created[0].Stack is null && HasPrefixOfStack(state, name)),
                StaleNodes = GetNames(state, byStaleness[true]),
                KeptCopies = FindKeptCopies(state, name),
            };
    }

    private static List<KeptCopyItem>? FindKeptCopies(Snapshot state, string name) =>
        state.Nodes.Select(node => KeptCopyRules.Describe(state, node, name)).OfType<KeptCopyItem>().ToList()
            is [_, ..] copies
            ? copies
            : null;

    // A volume that was restored for the next deploy has no stack yet.
    private static bool HasPrefixOfStack(Snapshot state, string volume) =>
        state.Stacks.Any(stack => volume.StartsWith($"{stack.Name}_", StringComparison.Ordinal));

    private static List<string> GetNames(Snapshot state, IEnumerable<NodeId> nodes) =>
        [.. nodes.Select(node => state.GetNodeName(node)).Order(StringComparer.Ordinal)];
}
