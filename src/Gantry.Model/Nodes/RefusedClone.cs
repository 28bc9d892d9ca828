namespace Gantry.Model.Nodes;

/// <summary>A second machine that has used the key of a node while the node was connected.</summary>
/// <param name="Process">The <see cref="Node.WorkerProcess"/> that was refused first.</param>
/// <param name="Addresses">Those of its addresses that the node does not have. They identify it after a restart.</param>
public sealed record RefusedClone(string? Process, IReadOnlyList<string> Addresses, DateTimeOffset RefusedAt);
