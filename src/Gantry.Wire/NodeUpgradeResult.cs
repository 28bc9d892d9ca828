namespace Gantry.Wire;

/// <summary>The result of the upload of a binary.</summary>
/// <param name="Problem">Why it failed; null if it did not.</param>
public sealed record NodeUpgradeResult(string? Problem = null)
{
    /// <summary>The WebSocket sub-protocol for the upload of a binary.</summary>
    public const string Protocol = "gantry.upgrade.v1";
}
