namespace Gantry.Wire;

/// <summary>
/// The connection between worker and manager is down or was refused. The worker keeps its containers running and
/// reconnects.
/// </summary>
public sealed class WorkerConnectionException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The other side responded with a refusal: retrying soon will not help.</summary>
    public bool IsRefused { get; init; }

    /// <summary>The other side is a manager, but not the leader.</summary>
    public bool IsNotLeader { get; init; }

    /// <summary>The refusal has already been recorded as a cluster event.</summary>
    public bool IsOnRecord { get; init; }

    /// <summary>A user has removed or replaced the node, so its tasks run elsewhere.</summary>
    public bool IsRevoked { get; init; }

    /// <summary>Another machine uses the key of the node, and this one was refused.</summary>
    public bool IsClone { get; init; }
}
