using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Says what a change of a volume does. Each method gets the state before the change. Pure.</summary>
internal static class VolumeReviews
{
    /// <param name="removed">The names of the volume and of its copies, each with the nodes that lose it.</param>
    public static ChangeReview ForRemoval(
        Snapshot state,
        string name,
        IEnumerable<KeyValuePair<string, IReadOnlyList<Node>>> removed
    )
    {
        var data = DataInventory.Read(state);
        var deleted = removed
            .SelectMany(entry => entry.Value, (entry, node) => FindCopy(data, entry.Key, node))
            .ToList();
        if (deleted is [])
            return ChangeReview.Harmless($"Volume {name} is removed. It has no data.");

        var volume = deleted[0].Subject;
        var left = data.ListOnNodes(volume).Except(deleted).ToLookup(copy => copy.Kind == DataCopyKind.Current);
        var others = left[false].Select(copy => $"{copy.Name} on {copy.Node!.Name}").ToList();
        return ChangeReview.Destructive(
            name,
            [
                .. deleted.Select(copy => $"The {Describe(copy)} is deleted."),
                left[true].Any()
                    ? $"The current data of {volume} on {Wording.List(left[true].Select(copy => copy.Node!.Name))} stays."
                    : null,
                others is [] ? null : $"These copies stay: {Wording.List(others)}.",
                DescribeBackups(state, volume),
            ]
        );
    }

    public static ChangeReview ForMove(Snapshot state, VolumeItem after)
    {
        if (after.Move is not { Message: null } move)
            return ChangeReview.Harmless($"Volume {after.Name} is already on {string.Join(", ", after.Nodes)}.");

        var users = FormatUsers(state, move.Volumes);
        string?[] effects =
        [
            $"The data of {Wording.List(move.Volumes)} moves from node {move.From} to node {move.To}.",
            users is null
                ? null
                : $"The tasks of {users} keep running during the copy, stop while the last changes are copied, and start on {move.To}.",
            $"The data on {move.From} is kept as a stale copy.",
        ];
        return users is null ? ChangeReview.Harmless(effects) : ChangeReview.Disruptive(effects);
    }

    public static ChangeReview ForUse(Snapshot state, string volume, VolumeUseRequest request)
    {
        var node = request.Node is null ? null : state.ResolveNode(request.Node);
        var copy = DataInventory
            .Read(state)
            .ListOnNodes(volume)
            .FirstOrDefault(other =>
                other.Name == (request.Copy ?? volume) && (node is null || other.Node!.Id == node.Id)
            )
            ?? new DataCopy(DataCopyKind.Stale, volume, volume) { Node = node };
        if (IsInUse(state, copy))
            return ChangeReview.Harmless($"Volume {volume} already uses its data on node {copy.Node!.Name}.");

        return ChangeReview.Disruptive([
            $"Volume {volume} then has the {Describe(copy)}.",
            copy.IsOtherLineage ? "That copy is of another lineage than the current data." : null,
            FormatUsers(state, [volume]) is { } users
                ? $"The tasks of {users} restart on node {copy.Node!.Name}."
                : null,
            "No data is deleted, but the volume lacks the changes that only its other copies have.",
            .. DescribeLeftBehind(state, volume, copy.Name),
        ]);
    }

    public static ChangeReview ForReset(Snapshot state, string volume) =>
        ChangeReview.Destructive(
            volume,
            [
                $"Volume {volume} gives up its lost data, and the tasks that need it start with an empty volume.",
                DataInventory.Read(state).ListOnNodes(volume).Any()
                    ? "The copies that nodes still have are kept as stale copies."
                    : null,
                DescribeBackups(state, volume),
                .. DescribeLeftBehind(state, volume, usedCopy: null),
            ]
        );

    /// <returns>The services whose tasks run on these volumes; null if there are none.</returns>
    public static string? FormatUsers(Snapshot state, IEnumerable<string> volumes) =>
        VolumeUserProgress.ListRunningUsers(state, volumes) is [_, ..] users
            ? Wording.List(users.Select(service => service.FullName))
            : null;

    private static bool IsInUse(Snapshot state, DataCopy copy) =>
        state.FindVolume(copy.Name) is { Homes: [var home] } volume
        && home.Node == copy.Node!.Id
        && VolumeProblem.Find(state, volume) is null;

    // The inventory lacks shared volumes, and those that a node has not reported yet.
    private static DataCopy FindCopy(DataInventory data, string name, Node node) =>
        data.OnNodes.FirstOrDefault(copy => copy.Name == name && copy.Node!.Id == node.Id)
        ?? new DataCopy(DataCopyKind.Current, name, name) { Node = node };

    private static string Describe(DataCopy copy)
    {
        var what = copy.Kind == DataCopyKind.Current ? "data of" : $"{copy.Kind} copy".ToLowerInvariant();
        var time = copy.At is { } at ? $" from {at:u}" : "";
        var size = copy.Bytes is { } bytes ? $" ({ByteSizeFormatter.Format(bytes)})" : "";
        return $"{what} {copy.Name}{time} on node {copy.Node!.Name}{size}";
    }

    private static string DescribeBackups(Snapshot state, string volume)
    {
        if (DataInventory.Read(state).ListBackups(volume).ToList() is [var newest, ..] backups)
            return $"Gantry keeps {Wording.Count(backups.Count, "backup")} of {volume}. The newest is from {newest.At:u}.";

        // Once its stack is removed, only its name tells which dumps may have the data of a volume.
        var dumps = state
            .GetAll<VolumeBackup>()
            .Where(backup =>
                volume.StartsWith($"{backup.Stack}_", StringComparison.Ordinal)
                && backup.Snapshots.Any(snapshot => snapshot.IsDump)
            )
            .ToList();
        return dumps is []
            ? $"Gantry has no backup of {volume}."
            : $"No backup has the files of {volume}. Gantry keeps {Wording.Count(dumps.Count, "dump")} of {Wording.List(dumps.Select(dump => dump.Service))}.";
    }

    private static IEnumerable<string> DescribeLeftBehind(Snapshot state, string volume, string? usedCopy)
    {
        if (DataInventory.Read(state).FindStandby(volume) is { } standby && standby.Name != usedCopy)
            yield return $"Node {standby.Node!.Name} has a standby copy from {standby.At:u}, which will be kept under another name. A failover would use it instead.";

        if (
            state.FindVolume(volume)?.Homes.Any(home => state.Find(home.Node) is not { State: NodeState.Ready }) is true
        )
            yield return OldHomeWarning.Text;
    }
}
