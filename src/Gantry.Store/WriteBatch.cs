using Gantry.Model.Events;
using Gantry.Store.Tables;

namespace Gantry.Store;

/// <summary>What a backend saves atomically: one or more commits, with each key at most once.</summary>
/// <param name="Previous">
/// The revision that the store must be at: a backend refuses the batch if somebody else has written since.
/// </param>
/// <param name="After">The resulting state, for a backend that stores objects directly.</param>
/// <param name="Events">One batch per commit that has events.</param>
internal sealed record WriteBatch(
    ClusterRevision Previous,
    Snapshot After,
    IReadOnlyList<VersionedWrite> Writes,
    IReadOnlyList<EventBatch> Events
)
{
    /// <summary>Creates the batch that writes all objects into a new store.</summary>
    public static WriteBatch FromSnapshot(Snapshot state)
    {
        var writes =
            from type in ObjectTypeRegistry.All
            from row in type.GetTable(state.Tables).Rows
            let write = new StoreWrite(type.GetKey(row.Value), Old: null, row.Value, Guard: 0, type.Write(row.Value))
            select new VersionedWrite(write, row.ModifiedAt);
        return new WriteBatch(ClusterRevision.First, state, [.. writes], []);
    }

    /// <summary>Returns by how many objects the store grows; negative if it shrinks.</summary>
    public long CountAddedObjects()
    {
        var growth = 0;
        foreach (var (write, _) in Writes)
        {
            if (write.Guard == 0 && write.Value is not null)
                growth++;
            else if (write.Guard != 0 && write.Value is null)
                growth--;
        }

        return growth;
    }
}

/// <summary>A write with the revision number that it assigns.</summary>
/// <param name="ModifiedAt">The revision number that the object gets.</param>
internal readonly record struct VersionedWrite(StoreWrite Write, long ModifiedAt);
