namespace Gantry.Worker.Volumes.Files;

/// <summary>A regular file, or a hard link, as it was when it was read.</summary>
/// <param name="Path">See <see cref="FileEntry.Path"/>.</param>
/// <param name="IsSettled">An equal version proves that the file has not changed.</param>
/// <param name="IsOmitted">Its copy has a hole in place of the content.</param>
internal sealed record IndexedFile(string Path, FileVersion Version, bool IsSettled, bool IsOmitted = false);
