namespace Gantry.Store;

/// <summary>
/// Something that a transaction wrote or relied on has changed since its base snapshot. Read the state again and retry.
/// </summary>
internal sealed class StoreConflictException(StoredObjectKey key, string message) : Exception(message)
{
    public StoredObjectKey Key => key;
}
