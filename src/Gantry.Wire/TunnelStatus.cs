namespace Gantry.Wire;

/// <summary>What a worker tells the client of a port or of a file copy. The manager only passes it on.</summary>
/// <param name="Problem">Why the step has failed; null if it has succeeded.</param>
/// <param name="IsFolder">Whether the path for received files is an existing folder.</param>
public sealed record TunnelStatus(string? Problem = null, bool IsFolder = false);
