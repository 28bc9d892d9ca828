namespace Gantry.Wire;

/// <summary>The response to a heartbeat: <c>{}</c> when there is nothing new.</summary>
/// <param name="Authorities">
/// Fingerprints of the CAs that may have signed manager certificates, the current one first, separated by commas. Null:
/// unchanged since the last heartbeat. A worker that knows other CAs, or whose certificate was not issued by the first,
/// renews its certificate.
/// </param>
/// <param name="Problem">Why the manager no longer accepts the node; the connection ends with it.</param>
/// <param name="IsRefused">Reconnecting immediately will not help.</param>
public sealed record HeartbeatResponse(string? Authorities = null, string? Problem = null, bool IsRefused = false)
{
    /// <summary>The heartbeat interval from now on. Null: unchanged since the last heartbeat.</summary>
    public TimeSpan? HeartbeatEvery { get; init; }
}
