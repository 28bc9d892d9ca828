namespace Gantry.Model.NodeOperations;

/// <summary>A call to a node, or an attempt of an operation, failed. The message says why, and what to do.</summary>
public sealed class NodeOperationException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>What the node has reported, without its name. Otherwise the message.</summary>
    public string Reason
    {
        get => field ?? Message;
        init;
    }

    /// <summary>Whether another attempt may succeed without any action of a user.</summary>
    public bool IsTransient { get; init; }

    /// <summary>The worker accepts no operations, so it has changed nothing.</summary>
    public bool IsRefused { get; init; }
}
