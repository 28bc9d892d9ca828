namespace Gantry.Wire;

// A move runs over two streams that the manager joins. Each worker first answers with a VolumeOperationResult. Then,
// for each pass: the manager sends a VolumeCopyPass to the source, the source sends blocks (see ChunkedStreamWriter)
// that the manager passes on to the target, and both answer with a VolumeOperationResult.

/// <summary>Tells the source of a move to send what has changed since the last pass.</summary>
/// <param name="IsFinal">
/// All tasks that use the volume have stopped. The target then verifies and keeps its copy.
/// </param>
public sealed record VolumeCopyPass(bool IsFinal);
