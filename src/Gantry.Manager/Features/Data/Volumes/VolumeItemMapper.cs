using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Converts volumes to their API representation. Pure.</summary>
internal static class VolumeItemMapper
{
    /// <summary>Returns the volumes of stacks, then those that removed stacks have left on their nodes.</summary>
    public static IEnumerable<VolumeItem> GetAll(Snapshot state)
    {
        var users = GetUsers(state);
        var retained = state
            .Nodes.SelectMany(node => (node.MadeVolumes ?? []).Select(made => GetListedName(state, node, made.Name)))
            .Distinct()
            .Where(name => state.FindVolume(name) is null)
            .Order(StringComparer.Ordinal);
        return state
            .Volumes.Where(volume => IsListed(state, volume))
            .Select(volume => ToItem(state, volume, users))
            .Concat(retained.Select(name => FindRetained(state, name)).OfType<VolumeItem>());
    }

    /// <summary>Returns the volumes of some stacks, without the cost of the others.</summary>
    public static IEnumerable<VolumeItem> GetOfStacks(Snapshot state, HashSet<string> stacks)
    {
        var users = GetUsers(state);
        return ListOwned(state, stacks).Select(volume => ToItem(state, volume, users));
    }

    /// <summary>Returns the names of the volumes of these stacks for which <see cref="VolumeItem.LacksBackup"/> holds.</summary>
    public static List<string> ListUnsaved(Snapshot state, IEnumerable<Stack> stacks)
    {
        var users = GetUsers(state);
        return
        [
            .. ListOwned(state, [.. stacks.Select(stack => stack.Name)])
                .Where(volume => LacksBackup(state, volume, users))
                .Select(volume => volume.Name),
        ];
    }

    /// <summary>Also finds a kept or standby copy by its own name, although lists show it with its volume.</summary>
    public static VolumeItem? Find(Snapshot state, string name)
    {
        if (VolumeNameTemplate.IsTemplate(name))
            return null;
        return state.FindVolume(name) is { } volume
            ? ToItem(state, volume, GetUsers(state))
            : FindRetained(state, name);
    }

    /// <summary>Returns the name of the item that shows this volume of a node.</summary>
    public static string GetListedName(Snapshot state, Node node, string name) =>
        DataInventory.FindOriginal(state, node, name)?.Volume ?? name;

    /// <summary>Whether the record only tracks the removal of a kept or standby copy.</summary>
    public static bool IsRemovedCopy(Snapshot state, Volume volume) =>
        volume.IsRemoved && state.Nodes.Any(node => DataInventory.FindOriginal(state, node, volume.Name) is not null);

    /// <summary>Whether the cluster or a node has a volume of this name, or a template that stands for it.</summary>
    public static bool IsNameTaken(Snapshot state, string name) =>
        state.Volumes.Any(volume => VolumeNameTemplate.Matches(volume.Name, name))
        || Find(state, name) is not null
        || state.Nodes.Any(node => node.ForeignVolumes.Contains(name));

    private static IEnumerable<Volume> ListOwned(Snapshot state, HashSet<string> stacks) =>
        state.Volumes.Where(volume => volume.Stack is { } stack && stacks.Contains(stack) && IsListed(state, volume));

    private static bool IsListed(Snapshot state, Volume volume) =>
        !VolumeNameTemplate.IsTemplate(volume.Name) && !IsRemovedCopy(state, volume);

    private static bool LacksBackup(Snapshot state, Volume volume, ILookup<string, string> users) =>
        volume.Spec.IsPersistent && users.Contains(volume.Name) && FindBackupTime(state, volume.Name) is null;

    // A restore begins another lineage, but the backup that it has used has all that it has brought back.
    private static DateTimeOffset? FindBackupTime(Snapshot state, string volume)
    {
        var restored = state.FindVolume(volume)?.Restore?.Backup;
        return DataInventory
            .Read(state)
            .ListBackups(volume)
            .FirstOrDefault(copy =>
                (copy.Name == restored ? copy with { IsOtherLineage = false } : copy).ProtectsCurrentData
            )
            ?.At;
    }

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

    private static VolumeItem ToItem(Snapshot state, Volume volume, ILookup<string, string> users)
    {
        var nodes = state.IsLocal(volume) ? volume.Homes.Select(home => home.Node) : volume.Nodes;

        // After a restore, the store may take the copy with the newest data for a stale one.
        var newer = state.FindNewerCopies(volume);
        var rejoined = state
            .FindCopies(volume.Name)
            .Where(copy => copy.IsFormerHome(state, volume))
            .Select(copy => copy.Node.Id);
        var data = DataInventory.Read(state);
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
            BackedUpAt = FindBackupTime(state, volume.Name),
            DumpedAt = data.ListDumps(volume.Name).FirstOrDefault(copy => copy.ProtectsCurrentData)?.At,
            LacksBackup = LacksBackup(state, volume, users),
            Copies = ListCopies(state, volume.Name),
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

    // Nothing is stored about a removed stack any more; its remaining volumes are known only from what the nodes report.
    private static VolumeItem? FindRetained(Snapshot state, string name)
    {
        var renamed = DataInventory
            .Read(state)
            .ListOnNodes(name)
            .Where(copy => copy.IsRenamed)
            .Select(copy => copy.Name);
        var names = renamed.Append(name).ToHashSet();
        var created = state
            .Nodes.SelectMany(node => node.MadeVolumes ?? [], (node, spec) => (Node: node, Spec: spec))
            .Where(made => names.Contains(made.Spec.Name))
            .ToList();
        if (created.Count == 0)
            return null;

        var byStaleness = created
            .Where(made => made.Spec.Name == name)
            .ToLookup(made => made.Node.FindMarker(name)?.State == VolumeCopyState.Stale, made => made.Node.Id);
        var original = state.FindVolume(GetListedName(state, created[0].Node, name));
        var owners = created.Select(made => made.Spec.Stack).OfType<string>();
        var stack = original?.Stack ?? owners.FirstOrDefault(owner => state.FindStack(owner) is not null);
        return new VolumeItem(name, stack, created[0].Spec.Driver, false, GetNames(state, byStaleness[false]), [])
        {
            // No stack has created a volume that was restored under a new name.
            Kept = original is null && stack is null && owners.Any(),
            BackedUpAt = FindBackupTime(state, name),
            StaleNodes = GetNames(state, byStaleness[true]),
            Copies = ListCopies(state, name),
        };
    }

    private static List<VolumeCopyItem> ListCopies(Snapshot state, string volume) =>
        [
            .. DataInventory
                .Read(state)
                .ListOnNodes(volume)
                .Where(copy => copy.Kind != DataCopyKind.Current)
                .Select(copy => new VolumeCopyItem(copy.Kind, copy.Name, copy.Node!.Name)
                {
                    At = copy.At,
                    Bytes = copy.Bytes,
                    IsOtherLineage = copy.IsOtherLineage,
                    ExpiresAt = KeptCopyRules.FindExpiry(state, copy.Node, copy.Name),
                    Problem = copy.Problem,
                }),
        ];

    // A volume that was restored for the next deploy has no stack yet.
    private static bool HasPrefixOfStack(Snapshot state, string volume) =>
        state.Stacks.Any(stack => volume.StartsWith($"{stack.Name}_", StringComparison.Ordinal));

    private static List<string> GetNames(Snapshot state, IEnumerable<NodeId> nodes) =>
        [.. nodes.Select(node => state.GetNodeName(node)).Order(StringComparer.Ordinal)];
}
