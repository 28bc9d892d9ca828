namespace Gantry.Model.Wire;

/// <summary>The binary that a node receives, checks or runs.</summary>
/// <param name="Checksum">Its SHA-256, hexadecimal. Null for an upload.</param>
/// <param name="Timeout">How long it may take to become healthy.</param>
public sealed record NodeUpgradeRequest(string? Checksum = null, TimeSpan? Timeout = null);

/// <summary>The result of one step of an upgrade.</summary>
/// <param name="Problem">Why the step failed; null if it did not.</param>
/// <param name="Version">The version of the binary that was checked.</param>
/// <param name="IsUpgraded">Whether the binary is installed, running and healthy.</param>
public sealed record NodeUpgradeResult(string? Problem = null, string? Version = null, bool IsUpgraded = false)
{
    /// <summary>The WebSocket sub-protocol for the upload of a binary.</summary>
    public const string Protocol = "gantry.upgrade.v1";
}
