namespace Gantry.Store;

/// <summary>The maximum size of one commit.</summary>
/// <param name="Operations">Writes, expectations, and one for the events.</param>
/// <param name="Bytes">
/// Size of all encoded records. Null for a backend that stores objects without encoding them.
/// </param>
internal sealed record CommitSizeLimits(int Operations, long? Bytes);
