namespace Gantry.Store;

/// <summary>The store could not save a change. No part of it is visible; the next change may succeed.</summary>
internal class StoreUnavailableException(StoreFailureReason reason, string message, Exception? inner = null)
    : Exception(message, inner)
{
    public StoreFailureReason Reason => reason;
}
