using Gantry.Store.Tables;

namespace Gantry.Store;

/// <summary>The objects that migrations have converted in memory. The backend has each in its old form until it is written.</summary>
/// <param name="originals">The objects as they were loaded.</param>
internal sealed class ConvertedObjects(IReadOnlyDictionary<StoredObjectKey, StoredObject> originals)
{
    public static ConvertedObjects None { get; } = new(new Dictionary<StoredObjectKey, StoredObject>());

    /// <summary>Returns those that the backend still has in their old form.</summary>
    public IEnumerable<StoredObjectKey> ListUnsaved(Snapshot state) =>
        originals.Keys.Where(key => FindOriginal(key, state) is not null);

    /// <summary>Returns all objects of a state as the backend has them, so that the previous build can read them.</summary>
    public StoredState ToStoredState(Snapshot state) =>
        new(
            state.Revision,
            [
                .. from type in ObjectTypeRegistry.All
                from row in type.GetTable(state.Tables).Rows
                select FindOriginal(type.GetKey(row.Value), state)
                    ?? new StoredObject(type.Kind, row.ModifiedAt, type.Write(row.Value)),
            ]
        );

    private StoredObject? FindOriginal(StoredObjectKey key, Snapshot state)
    {
        var original = originals.GetValueOrDefault(key);
        return original is not null && original.ModifiedAt == state.Read(key).ModifiedAt ? original : null;
    }
}
