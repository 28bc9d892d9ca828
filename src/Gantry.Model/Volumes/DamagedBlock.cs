namespace Gantry.Model.Volumes;

/// <summary>A block of a standby copy that differs from its checksum.</summary>
/// <param name="Path">Of its file, in the volume.</param>
/// <param name="Offset">In bytes.</param>
public sealed record DamagedBlock(string Path, long Offset);
