namespace Gantry.Model.NodeOperations;

/// <summary>An attempt of an operation failed. The message says why, and what to do.</summary>
public sealed class NodeOperationException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether another attempt may succeed without any action of a user.</summary>
    public bool IsTransient { get; init; }

    /// <summary>The worker accepts no operations, so it has changed nothing.</summary>
    public bool IsRefused { get; init; }
}
