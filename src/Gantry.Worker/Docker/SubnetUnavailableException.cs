namespace Gantry.Worker.Docker;

/// <summary>
/// A network has no usable address range yet. The manager assigns one as soon as it can, so the task waits and retries.
/// </summary>
internal sealed class SubnetUnavailableException : Exception
{
    private SubnetUnavailableException(string message, Exception? cause)
        : base(message, cause) { }

    /// <param name="problem">The manager's reason; null if it has not sent one yet.</param>
    public static SubnetUnavailableException CreateNotAllocated(string network, string? problem) =>
        new(
            problem ?? $"Network '{network}' has no subnet on this node yet; waiting for the manager to assign one.",
            cause: null
        );

    /// <summary>
    /// All addresses of the node's blocks are in use; the manager gives further ones as soon as it sees the task.
    /// </summary>
    /// <param name="problem">The manager's reason; null if it has not sent one yet.</param>
    public static SubnetUnavailableException CreateExhausted(string network, string? problem) =>
        new(
            problem
                ?? $"Network '{network}' has no free IP addresses on this node; waiting for the manager to assign more.",
            cause: null
        );

    public static SubnetUnavailableException CreateIpv6Exhausted(string network, string subnet) =>
        new(
            $"Network '{network}' has no free IPv6 addresses on this node. If this lasts, subnet {subnet} is full: stop tasks that use the network, or give it a larger subnet.",
            cause: null
        );

    /// <summary>The engine has finished a call of a worker that is gone.</summary>
    public static SubnetUnavailableException CreateAlreadyExists(string network, Exception cause) =>
        new($"Network '{network}' was created at the same time by an earlier request; trying again.", cause);

    /// <summary>A network that is being removed still has the range.</summary>
    public static SubnetUnavailableException CreateStillInUse(
        string network,
        string subnet,
        string by,
        Exception cause
    ) =>
        new(
            $"Network '{network}' is waiting for network '{by}' to be removed, because both use the subnet {subnet}.",
            cause
        );

    /// <summary>
    /// Something else on this node took the range after it was assigned and before the network was created.
    /// </summary>
    public static SubnetUnavailableException CreateConflict(string network, string subnet, Exception? cause) =>
        new(
            $"Subnet {subnet} of network '{network}' is in use by another network on this node; waiting for another subnet from the manager.",
            cause
        );
}
