using Gantry.Model.Ids;

namespace Gantry.Manager.State.Tables;

/// <summary>One record, shared by its table and the indexes on it.</summary>
internal sealed class StoredRecord<T>(RandomId id, T value, long modifiedAt) : TrieLeaf(id)
    where T : class
{
    public T Value { get; } = value;

    public long ModifiedAt { get; } = modifiedAt;
}
