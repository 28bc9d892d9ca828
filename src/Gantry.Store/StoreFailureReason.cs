namespace Gantry.Store;

/// <summary>Why the store could not save a change.</summary>
internal enum StoreFailureReason
{
    /// <summary>No space left.</summary>
    Full,

    /// <summary>The disk, or the connection to it, failed.</summary>
    Io,

    /// <summary>Another process wrote to the store: this process no longer owns it.</summary>
    Lost,

    /// <summary>The backend got no answer: the change may have been saved, and may become visible later.</summary>
    Unknown,
}
