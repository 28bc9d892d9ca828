namespace Gantry.Nodes;

/// <summary>A node cannot start or continue, and its operator must act.</summary>
/// <param name="hint">What to do next; null if the message says it.</param>
internal sealed class NodeException(NodeFailure failure, string message, string? hint = null, Exception? cause = null)
    : Exception(message, cause)
{
    public NodeFailure Failure => failure;

    public string? Hint => hint;
}

/// <summary>The kinds of <see cref="NodeException"/> that a script can tell apart.</summary>
internal enum NodeFailure
{
    Other,

    /// <summary>The settings contradict each other or the data directory.</summary>
    InvalidSettings,

    /// <summary>Another worker uses the data directory.</summary>
    InUse,

    /// <summary>The store is damaged, too new, or in use.</summary>
    StoreRefused,
}
