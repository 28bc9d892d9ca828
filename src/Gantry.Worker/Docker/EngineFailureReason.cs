namespace Gantry.Worker.Docker;

/// <summary>Why a call to the engine failed, as far as callers handle the cases differently.</summary>
internal enum EngineFailureReason
{
    /// <summary>The engine returned an error. <see cref="EngineException.Status"/> has its code.</summary>
    Refused,

    /// <summary>
    /// Nothing listens at the socket, or the connection broke: the call may or may not have been carried out.
    /// </summary>
    Unreachable,

    /// <summary>The engine accepted the call but did not respond in time: it may still be carrying it out.</summary>
    DeadlinePassed,

    /// <summary>
    /// A pull made no progress for too long: the registry or this node's network hangs. Another node may be able to
    /// pull.
    /// </summary>
    PullStalled,

    /// <summary>The engine has failed at a request that no compose file can get wrong. Another node may succeed.</summary>
    NodeFault,

    /// <summary>The engine is too old, in general or for a requested field. Nothing was sent.</summary>
    Unsupported,
}
