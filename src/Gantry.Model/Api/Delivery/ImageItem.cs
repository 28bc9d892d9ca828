namespace Gantry.Model.Api;

/// <summary>An image as returned by the API.</summary>
/// <param name="Identity">
/// Digest, or image id for an image that came from no registry; null while no node has reported it.
/// </param>
/// <param name="IsLocal">It came from no registry.</param>
/// <param name="UsedBy">Full names of the services that run it.</param>
public sealed record ImageItem(string Reference, string? Identity, bool IsLocal, IReadOnlyList<string> UsedBy)
{
    /// <summary>Size on disk, including layers shared with other images; 0 if no node has it.</summary>
    public long Bytes { get; init; }

    /// <summary>Whether the cluster's registry has it. Its size is then the compressed size of all its platforms.</summary>
    public bool IsInRegistry { get; init; }

    /// <summary>Whether the registry lacks its layers, as after a restore on a new machine. It must be pushed again.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>When a node built it, if it still has this name there.</summary>
    public DateTimeOffset? BuiltAt { get; init; }

    /// <summary>Names of the nodes that have it.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];
}
