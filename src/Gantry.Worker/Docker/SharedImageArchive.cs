using Gantry.Model.Threading;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Docker;

/// <summary>An archive in an unnamed file, which disappears when the process exits, if not before.</summary>
internal sealed class SharedImageArchive : IDisposable
{
    private const int BlockBytes = 1 << 18;

    private readonly CancellationTokenSource _endedCts = new();
    private readonly ChangeSignal _grown = new();
    private readonly SafeFileHandle _file;
    private readonly Task _writing;
    private long _written;

    public SharedImageArchive(Func<CancellationToken, Task<Stream>> save, string folder)
    {
        var path = Path.Combine(folder, Path.GetRandomFileName());
        _file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete);
        File.Delete(path);
        _writing = Task.Run(() => WriteAsync(save));
    }

    public int Readers { get; set; }

    public bool HasFailed => _writing is { IsCompleted: true, IsCompletedSuccessfully: false };

    /// <returns>The number of bytes read; 0 at the end.</returns>
    /// <exception cref="EngineException">The engine cannot save the image.</exception>
    public async Task<int> ReadAsync(Memory<byte> buffer, long position, CancellationToken ct)
    {
        while (true)
        {
            // Check for completion before reading the length, or the last part could be missed.
            var (grown, isWhole) = (_grown.Next, _writing.IsCompleted);
            if (Volatile.Read(ref _written) - position is > 0 and var remaining)
                return RandomAccess.Read(_file, buffer.Span[..(int)Math.Min(buffer.Length, remaining)], position);
            if (isWhole)
            {
                await _writing;
                return 0;
            }

            await Task.WhenAny(grown, _writing).WaitAsync(ct);
        }
    }

    /// <summary>Stops reading. If the engine has not finished writing, the write fails silently.</summary>
    public void Dispose()
    {
        _endedCts.Cancel();
        _endedCts.Dispose();
        _file.Dispose();
    }

    private async Task WriteAsync(Func<CancellationToken, Task<Stream>> save)
    {
        var ct = _endedCts.Token;
        await using var archive = await save(ct);
        var block = new byte[BlockBytes];
        while (await archive.ReadAsync(block, ct) is > 0 and var read)
        {
            RandomAccess.Write(_file, block.AsSpan(0, read), _written);
            Volatile.Write(ref _written, _written + read);
            _grown.Raise();
        }
    }
}
