namespace Gantry.Store.Tables;

/// <summary>All objects of one kind. Immutable.</summary>
internal abstract class ObjectTable
{
    public abstract IEnumerable<VersionedValue<object>> Rows { get; }

    /// <returns>A null value where there is none.</returns>
    public abstract VersionedValue<object> Read(in StoredObjectKey key);

    /// <param name="value">The new value, or null to remove the object.</param>
    public abstract ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt);
}
