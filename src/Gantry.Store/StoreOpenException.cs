namespace Gantry.Store;

/// <summary>The store cannot be opened: it is damaged, newer, foreign or in use. Nothing in it was changed.</summary>
internal sealed class StoreOpenException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Whether another process has the store open, so that nothing may be wrong with it.</summary>
    public bool IsInUse { get; init; }
}
