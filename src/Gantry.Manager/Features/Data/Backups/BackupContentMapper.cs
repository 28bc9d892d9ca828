using Gantry.Backup.Archive;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Converts between the state of the cluster and the content of a backup. Pure.</summary>
internal static class BackupContentMapper
{
    public static BackupContent ToContent(
        StoredState state,
        IEnumerable<EventBatchRow> events,
        IReadOnlyDictionary<string, byte[]> keyFiles
    ) =>
        new(
            [.. state.Objects.Select(o => new ArchivedObject((int)o.Kind, o.ModifiedAt, o.Bytes))],
            [.. events.Select(row => new ArchivedEvents(row.Revision, row.At, row.Count, row.Value))],
            keyFiles
        );

    /// <inheritdoc cref="StoredState.ToSnapshot()"/>
    public static Snapshot ToSnapshot(BackupContent content, ClusterRevision revision) =>
        new StoredState(
            revision,
            [.. content.Objects.Select(o => new StoredObject((StoredObjectKind)o.Kind, o.ModifiedAt, o.Value))]
        ).ToSnapshot();

    public static IEnumerable<EventBatchRow> ToEventRows(BackupContent content) =>
        content.Events.Select(events => new EventBatchRow(events.Revision, events.At, events.Count, events.Value));
}
