namespace Gantry.Testing;

/// <summary>A read or a write of one register, as a client saw it.</summary>
/// <param name="Value">No two writes have the same value. 0 is the initial value.</param>
/// <param name="End"><see cref="long.MaxValue"/> for a write whose outcome is unknown.</param>
internal sealed record RegisterOperation(bool IsWrite, long Value, long Start, long End);
