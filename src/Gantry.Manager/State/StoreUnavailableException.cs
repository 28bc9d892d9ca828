namespace Gantry.Manager.State;

/// <summary>The store could not save a change. No part of it is visible; the next change may succeed.</summary>
internal sealed class StoreUnavailableException(StoreFailureReason trouble, string message, Exception? inner = null) : Exception(message, inner)
{
    public StoreFailureReason Trouble => trouble;
}

internal enum StoreFailureReason
{
    /// <summary>No space left.</summary>
    Full,

    /// <summary>The disk, or the connection to it, failed.</summary>
    Io,

    /// <summary>Another process wrote to the store: this process no longer owns it.</summary>
    Lost,
}

/// <summary>Something that a transaction wrote or relied on has changed since its base snapshot. Read the state again and retry.</summary>
internal sealed class StoreConflictException(StoredObjectKey key, string message) : Exception(message)
{
    public StoredObjectKey Key => key;
}

/// <summary>The store cannot be opened: it is damaged, newer, foreign or in use. Nothing in it was changed.</summary>
internal sealed class StoreOpenException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>
/// A watch cannot resume from this revision without a gap: it is too old or of another epoch, or the watcher was too
/// slow. List again.
/// </summary>
internal sealed class RevisionCompactedException(ClusterRevision revision, ClusterRevision oldest) : Exception(
    $"The changes since revision {revision} are no longer available, only those since {oldest}. Request the list again, and watch from its revision.")
{
    public ClusterRevision Revision => revision;
}
