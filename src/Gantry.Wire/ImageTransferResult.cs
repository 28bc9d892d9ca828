namespace Gantry.Wire;

/// <summary>
/// The end of a transfer that a client started: the image as it is now on the node, or why it is not.
/// </summary>
public sealed record ImageTransferResult(string Id, string? Problem = null)
{
    /// <summary>The node's name, set by the manager; null if the image is in the cluster's registry.</summary>
    public string? Node { get; init; }

    /// <summary>Why the image did not get the name that was asked for; set by the manager.</summary>
    public string? Warning { get; init; }
}
