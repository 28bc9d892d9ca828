namespace Gantry.Model.Services;

/// <summary>What a deploy has decided about bringing its files into the volume of a writable relative mount.</summary>
/// <param name="Number">Rises with each deploy that changes the files. A node takes a step to a lower one as a rollback.</param>
public sealed record FileDelivery(int Number)
{
    /// <summary>The digest of the tree that the volume had at the deploy; null if none is known.</summary>
    public string? PreviousTree { get; init; }

    /// <summary>The restore that the volume came from, if any. The decisions do not hold for a later one.</summary>
    public string? RestoreId { get; init; }

    /// <summary>Paths in the volume at which the project's configuration wins a conflict.</summary>
    public IReadOnlyList<string>? ReplacedConfig { get; init; }

    /// <summary>Paths in the volume whose data is replaced as a whole.</summary>
    public IReadOnlyList<string>? ReplacedData { get; init; }

    /// <summary>Also keeps the replaced files that no container has changed, because git does not have them.</summary>
    public bool KeepsOriginals { get; init; }
}
