namespace Gantry.Wire;

/// <summary>How an operation on a volume of a node ended.</summary>
/// <param name="Problem">Why it failed; null when it did not.</param>
public sealed record VolumeOperationResult(string? Problem = null)
{
    /// <summary>The node's name; set by the manager.</summary>
    public string? Node { get; init; }

    /// <summary>The restored copy is not the current one; set by the manager.</summary>
    public bool IsStale { get; init; }

    /// <summary>A warning about an operation that succeeded; null if there is none.</summary>
    public string? Warning { get; init; }

    /// <summary>From the source of a copy: it sends only the changes since the sync that it was asked for.</summary>
    public bool IsIncremental { get; init; }

    /// <summary>Name of the WebSocket sub-protocol over which clients restore volumes.</summary>
    public const string Protocol = "gantry.volume.v1";

    /// <summary>The response header with the <see cref="Warning"/> of a backup, percent-encoded.</summary>
    public const string WarningHeader = "Gantry-Warning";
}
