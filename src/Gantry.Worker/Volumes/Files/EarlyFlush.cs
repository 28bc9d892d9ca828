namespace Gantry.Worker.Volumes.Files;

/// <summary>Flushes a folder's file system beside a long copy into it. It does not replace the flush at the end of the copy.</summary>
/// <remarks>
/// The engine unmounts an overlay whenever a container stops, which waits until all changes on that file system are on the disk.
/// Without early flushes, the restart of any container would wait for everything that was copied until then.
/// </remarks>
internal sealed class EarlyFlush(FolderHandle root)
{
    private const long BytesPerFlush = 16 << 20;

    /// <summary>What it costs to write an entry, beside its content.</summary>
    private const long BytesPerEntry = 16 << 10;

    private long _unflushed;
    private Task _flush = Task.CompletedTask;

    public void AddEntry() => Add(BytesPerEntry);

    public void Add(long bytes)
    {
        _unflushed += bytes;
        if (_unflushed < BytesPerFlush || !_flush.IsCompleted)
            return;

        _unflushed = 0;

        // The kernel reports a failed write once to each open handle. With a handle of its own, this leaves the report to the last flush.
        if (root.OpenFolder(FolderHandle.Self) is { } folder)
            _flush = Task.Factory.StartNew(
                () => FlushAndClose(folder),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
    }

    private static void FlushAndClose(FolderHandle folder)
    {
        using (folder)
            _ = LibC.FlushFileSystem(folder.Handle);
    }
}
