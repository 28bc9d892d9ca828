using System.Text.Json;
using Gantry.Manager.State.Tables;
using Gantry.Model.Nodes;

namespace Gantry.Manager.State;

/// <summary>Everything but the events. For a new store: <see cref="ClusterRevision.First"/> and no objects.</summary>
internal sealed record StoredState(ClusterRevision Revision, IReadOnlyList<StoredObject> Objects)
{
    public static StoredState FromSnapshot(Snapshot state) =>
        new(
            state.Revision,
            [
                .. from type in ObjectTypeRegistry.All
                from row in type.GetTable(state.Tables).Rows
                select new StoredObject(type.Kind, row.ModifiedAt, type.Write(row.Value)),
            ]
        );

    /// <exception cref="StoreOpenException">An object is damaged, or of a kind that this version does not know.</exception>
    public Snapshot ToSnapshot()
    {
        var tables = StateTables.Empty;
        foreach (var row in Objects)
        {
            try
            {
                var entity = ObjectTypeRegistry.GetDescriptor(row.Kind).Read(row.Bytes);
                if (entity is Node node)
                    entity = PreviousNodeProblems.AddTo(node, row.Bytes);
                tables = tables.With(StoredObjectKey.FromObject(entity), entity, row.ModifiedAt);
            }
            catch (JsonException ex)
            {
                throw new StoreOpenException(
                    $"Cannot read an object of kind {row.Kind} from the database (revision {row.ModifiedAt}): {ex.Message} Restore the database from a backup.",
                    ex
                );
            }
        }

        return new Snapshot(Revision, tables);
    }

    /// <summary>Like <see cref="ToSnapshot"/>, for a state that a manager will act on.</summary>
    /// <exception cref="StoreOpenException">An object is damaged, too new or too old.</exception>
    public Snapshot ToCheckedSnapshot()
    {
        var state = ToSnapshot();
        OutdatedStoreCheck.ThrowIfOutdated(this, state);
        return state;
    }
}

/// <summary>One object as stored by a backend.</summary>
internal sealed record StoredObject(StoredObjectKind Kind, long ModifiedAt, byte[] Bytes);
