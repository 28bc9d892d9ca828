using Gantry.Model.Ids;

namespace Gantry.Manager.State.Tables;

/// <summary>All objects of one kind. Immutable, except through the edit that created it: see <see cref="InPlaceEditToken"/>.</summary>
internal abstract class ObjectTable
{
    public abstract IEnumerable<VersionedValue<object>> Rows { get; }

    /// <returns>A null value where there is none.</returns>
    public abstract VersionedValue<object> Read(in StoredObjectKey key);

    /// <param name="value">Null removes.</param>
    public abstract ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt, InPlaceEditToken edit);
}

/// <summary>One record, shared by its table and the indexes on it.</summary>
internal sealed class StoredRecord<T>(RandomId id, T value, long modifiedAt) : TrieLeaf(id)
    where T : class
{
    public T Value { get; } = value;

    public long ModifiedAt { get; } = modifiedAt;
}

/// <summary>A record and the number of the revision that wrote it.</summary>
internal readonly record struct VersionedValue<T>(T Value, long ModifiedAt)
    where T : class;

/// <summary>
/// Permits changing parts of a persistent structure in place: those created under the same edit, which nobody else has
/// seen. Everything else is copied first. Before a structure is shared, its owner must start a new edit.
/// </summary>
internal sealed class InPlaceEditToken;
