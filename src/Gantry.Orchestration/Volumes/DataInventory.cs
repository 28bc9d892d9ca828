using System.Runtime.CompilerServices;
using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>
/// The one list of the places that hold data: volumes, their stale, kept and standby copies, backups, dumps and host folders.
/// Lists, conditions, failovers, advice and <see cref="DataLoss"/> read it. Pure. See decision 0086.
/// </summary>
internal sealed class DataInventory
{
    // A snapshot never changes, and most callers ask for many volumes.
    private static readonly ConditionalWeakTable<Snapshot, DataInventory> Inventories = [];

    private readonly Snapshot _state;
    private readonly Lazy<ILookup<string, DataCopy>> _onNodes;
    private readonly Lazy<ILookup<string, DataCopy>> _backups;
    private readonly Lazy<ILookup<string, DataCopy>> _dumps;

    private DataInventory(Snapshot state)
    {
        _state = state;
        _onNodes = new(() => ReadNodes().ToLookup(copy => copy.Subject));
        _backups = new(() => ReadBackups().ToLookup(copy => copy.Subject));
        _dumps = new(() => ReadDumps().ToLookup(copy => copy.Subject));
    }

    /// <summary>The copies of all volumes on all nodes.</summary>
    public IEnumerable<DataCopy> OnNodes => _onNodes.Value.SelectMany(copies => copies);

    /// <summary>The names of the volumes that have any copy, on a node or in a backup.</summary>
    public IEnumerable<string> Volumes => _onNodes.Value.Concat(_backups.Value).Select(copies => copies.Key).Distinct();

    public static DataInventory Read(Snapshot state) => Inventories.GetValue(state, key => new DataInventory(key));

    /// <summary>Returns the volume of which this volume of a node is a kept or standby copy; null if it is none.</summary>
    public static (string Volume, DataCopyKind Kind)? FindOriginal(Snapshot state, Node node, string name)
    {
        // A service may mount a copy under that name. It is a volume of its own then.
        if (state.FindVolume(name) is { IsRemoved: false })
            return null;
        if (SetAsideVolumeName.FindOriginal(name) is { } original)
            return (original, DataCopyKind.Kept);

        var volume = name[..Math.Max(0, name.LastIndexOf('.'))];
        if (VolumeStandby.GetName(volume) != name)
            return null;

        // The volume of ./data/standby has such a name too. A node reports no labels for the copies of an earlier cluster.
        var isFolder = ProjectVolumeName.Parse(name) is not null && IsMadeWithoutLabel(node, name);
        return isFolder ? null : (volume, DataCopyKind.Standby);
    }

    /// <summary>Returns the copies of a volume on nodes, by node name, also of nodes that are down.</summary>
    public IEnumerable<DataCopy> ListOnNodes(string volume) => _onNodes.Value[volume];

    /// <summary>Returns the backups of a volume's files, newest first.</summary>
    public IEnumerable<DataCopy> ListBackups(string volume) => _backups.Value[volume];

    /// <summary>Returns the backups of a service's host folder, newest first. Others have the same path on other nodes.</summary>
    public IEnumerable<DataCopy> ListBackups(Service service, string path) =>
        ListBackups(path).Where(copy => copy.Backup!.BelongsTo(service.FullName));

    /// <summary>Returns the dumps of the services that write to a volume, newest first.</summary>
    public IEnumerable<DataCopy> ListDumps(string volume) => _dumps.Value[volume];

    /// <summary>Returns what a backup has of each volume.</summary>
    public List<DataCopy> ListParts(VolumeBackup backup) =>
        [.. _backups.Value.Concat(_dumps.Value).SelectMany(copies => copies).Where(copy => copy.Name == backup.Id)];

    public IEnumerable<DataCopy> ListCopies(string volume) =>
        ListOnNodes(volume).Concat(ListBackups(volume)).Concat(ListDumps(volume));

    /// <summary>Returns the copies of all local volumes of a service, and its host folders with their backups.</summary>
    public IEnumerable<DataCopy> ListCopies(Service service)
    {
        var volumes = _state.GetUses(service).Select(use => use.Volume.Name).Distinct();
        var folders = ListHostFolders(service).ToList();
        var saved = folders.Select(folder => folder.Name).Distinct().SelectMany(path => ListBackups(service, path));
        return volumes.SelectMany(ListCopies).Concat(folders).Concat(saved);
    }

    /// <summary>Returns the folders of nodes that the service's slots use now.</summary>
    public IEnumerable<DataCopy> ListHostFolders(Service service)
    {
        foreach (var folder in HostFolderRules.GetMounted(_state, service).Where(folder => folder.LeftAt is null))
        {
            if (_state.Find(folder.Node) is { } node)
                yield return new DataCopy(DataCopyKind.HostFolder, folder.Path, folder.ExpandPath()) { Node = node };
        }
    }

    /// <summary>Returns the standby copy that the last sync has completed; null if no node reports it.</summary>
    public DataCopy? FindStandby(string volume) =>
        ListOnNodes(volume).FirstOrDefault(copy => copy is { Kind: DataCopyKind.Standby, At: not null });

    /// <returns>The time of the data in the volume's standby copy; null if it has none of the current lineage.</returns>
    public DateTimeOffset? FindStandbyTime(string volume) =>
        FindStandby(volume) is { IsOtherLineage: false } standby ? standby.At : null;

    /// <summary>
    /// Returns the backup with which to replace lost data; null if none has files. That is the newest one, but after a restore
    /// not one with the data that the restore has replaced.
    /// </summary>
    public DataCopy? FindBestBackup(string volume) =>
        ListBackups(volume)
            .Where(copy => copy is { IsUsable: true, IsEmpty: false })
            .MaxBy(copy => (!copy.MayBeDamaged, HasRestoredData(copy), copy.At));

    /// <summary>Whether a copy has what the last restore of its volume has brought back.</summary>
    public bool HasRestoredData(DataCopy copy) =>
        _state.FindVolume(copy.Subject)?.Restore is { } restore
        && (copy.At > restore.At || copy.Name == restore.Backup);

    private static bool IsMadeWithoutLabel(Node node, string name) =>
        node.MadeVolumes?.Any(made => made.Name == name && !made.Labels.ContainsKey(VolumeStandby.Label)) is true;

    private IEnumerable<DataCopy> ReadNodes()
    {
        foreach (var node in _state.Nodes.OrderBy(node => node.Name, StringComparer.Ordinal))
        {
            var markers = node.VolumeCopies.ToLookup(marker => marker.Name);
            foreach (var name in node.GetVolumeNames().Order(StringComparer.Ordinal))
            {
                var marker = markers[name].FirstOrDefault();
                if (marker?.State != VolumeCopyState.Shared)
                    yield return ReadCopy(node, name, marker);
            }
        }
    }

    private DataCopy ReadCopy(Node node, string name, VolumeCopy? marker)
    {
        var (subject, kind) = FindOriginal(_state, node, name) ?? (name, Classify(node, name, marker));
        var volume = _state.FindVolume(subject);
        var isSynced = volume?.Standby?.Node == node.Id && volume.FindHome(node.Id) is null;
        return new DataCopy(kind, subject, name)
        {
            Node = node,
            Lineage = marker?.Lineage,
            IsOtherLineage = volume?.HasOtherLineage(marker?.Lineage) is true,
            At =
                kind == DataCopyKind.Standby && isSynced
                    ? volume!.Standby!.SyncedAt
                    : SetAsideVolumeName.FindTime(name),
            Bytes = marker?.Kept?.Bytes,
            Problem = FindProblem(node, marker),
        };
    }

    // After a restore of the store, a copy that it takes for a stale one may have the newest data.
    private DataCopyKind Classify(Node node, string name, VolumeCopy? marker)
    {
        var volume = _state.FindVolume(name);
        if (volume?.FindHome(node.Id) is not null)
            return DataCopyKind.Current;
        var isRecordedAsStale =
            volume is not null
            && volume.StaleNodes.Contains(node.Id)
            && !(volume.Homes.Count > 0 && new NodeVolumeCopy(node, marker).IsNewerThan(volume));
        return isRecordedAsStale || marker?.State == VolumeCopyState.Stale ? DataCopyKind.Stale : DataCopyKind.Current;
    }

    private static string? FindProblem(Node node, VolumeCopy? marker)
    {
        if (marker?.State == VolumeCopyState.Incomplete)
            return "It is incomplete, because a restore has not finished.";
        if (marker is { IsPartial: true })
            return "It has only the file or folder that a restore or a deploy has replaced.";
        return node.State == NodeState.Down ? $"Node {node.Name} is down." : null;
    }

    private IEnumerable<DataCopy> ReadBackups()
    {
        foreach (var backup in _state.GetAll<VolumeBackup>().OrderByDescending(backup => backup.CreatedAt))
        {
            foreach (var snapshot in backup.Snapshots.Where(snapshot => !snapshot.IsDump))
                yield return ReadSnapshot(DataCopyKind.Backup, snapshot.Volume, backup, snapshot);
        }
    }

    private IEnumerable<DataCopy> ReadDumps()
    {
        var dumps = _state.GetAll<VolumeBackup>().Where(backup => backup.Snapshots.Any(snapshot => snapshot.IsDump));
        var byService = dumps.ToLookup(backup => backup.Service);
        List<DataCopy> copies = [];
        foreach (var service in _state.Services.Where(service => byService.Contains(service.FullName)))
        {
            foreach (var volume in MountCoverage.GetWritten(service).SelectMany(ListMatching))
                copies.AddRange(byService[service.FullName].Select(backup => ReadDump(volume, backup)));
        }

        return copies.OrderByDescending(copy => copy.At);
    }

    private IEnumerable<string> ListMatching(string template) =>
        VolumeNameTemplate.IsTemplate(template)
            ? _state.Volumes.Select(volume => volume.Name).Where(name => VolumeNameTemplate.Matches(template, name))
            : [template];

    private DataCopy ReadDump(string volume, VolumeBackup backup) =>
        ReadSnapshot(DataCopyKind.Dump, volume, backup, backup.Snapshots.First(snapshot => snapshot.IsDump));

    private DataCopy ReadSnapshot(DataCopyKind kind, string volume, VolumeBackup backup, BackupSnapshot snapshot) =>
        new(kind, volume, backup.Id)
        {
            Backup = backup,
            Lineage = backup.Lineages?.GetValueOrDefault(volume),
            IsOtherLineage = _state.IsOtherLineage(backup, snapshot),
            At = backup.CreatedAt,
            Bytes = snapshot.Bytes,
            IsEmpty = snapshot.Files == 0,
            Problem = _state.IsOnLostNode(backup.Repository)
                ? "It is on a manager that is down, or was removed."
                : null,
            MayBeDamaged = _state.FindByName<BackupRepository>(backup.Repository)?.IsDamaged is true,
        };
}
