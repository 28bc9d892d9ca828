using Gantry.Model.Nodes;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Host.Files;

/// <summary>
/// A temporary file without a name, which disappears when the process exits, if not before. It has one writer at a time,
/// and any number of readers.
/// </summary>
public sealed class SpoolFile : IDisposable
{
    private const int BufferBytes = 1 << 18;

    private readonly FileStream _stream;
    private readonly SafeFileHandle _file;
    private readonly DriveInfo _disk;

    /// <param name="folder">A folder on a disk. That for temporary files is often in memory.</param>
    public SpoolFile(string folder)
    {
        var path = Path.Combine(folder, Path.GetRandomFileName());
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.Delete,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        _stream = new FileStream(path, options);
        _file = _stream.SafeFileHandle;
        _disk = new DriveInfo(folder);
        File.Delete(path);
    }

    public long Length { get; private set; }

    /// <exception cref="IOException">The disk is nearly full.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        var entersNextBlock = Length / BufferBytes != (Length + bytes.Length) / BufferBytes;
        if (entersNextBlock)
            DiskBudget.State.ThrowIfExceeded(_disk, bytes.Length);
        RandomAccess.Write(_file, bytes, Length);
        Length += bytes.Length;
    }

    /// <summary>Returns a stream over a part of what was appended.</summary>
    public Stream OpenRead(long offset, long length) => new Section(_file, offset, length);

    public void Dispose() => _stream.Dispose();

    private sealed class Section(SafeFileHandle file, long start, long length) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => true;

        public override bool CanWrite => false;

        public override long Length => length;

        public override long Position { get; set; }

        public override int Read(Span<byte> buffer)
        {
            var count = (int)Math.Clamp(length - Position, 0, buffer.Length);
            var read = RandomAccess.Read(file, buffer[..count], start + Position);
            Position += read;
            return read;
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        // The data was just written, so it is in the page cache, and another thread would only add a delay.
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return ValueTask.FromResult(Read(buffer.Span));
        }

        public override long Seek(long offset, SeekOrigin origin) =>
            Position = origin switch
            {
                SeekOrigin.Begin => offset,
                SeekOrigin.Current => Position + offset,
                SeekOrigin.End => length + offset,
                _ => throw new ArgumentOutOfRangeException(nameof(origin)),
            };

        public override void Flush() { }

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
