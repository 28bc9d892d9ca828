namespace Gantry.Ingress.Forwarding;

/// <summary>
/// A log file whose content moves to <c>PATH.1</c> when it is full. Both files stay open and are never renamed, because
/// the proxy cannot enter their folder once it has dropped its privileges.
/// </summary>
internal sealed class RotatingLogFile : IDisposable
{
    private readonly FileStream _current;
    private readonly FileStream _previous;
    private readonly long _maxBytes;

    /// <exception cref="IOException">The files cannot be created.</exception>
    /// <exception cref="UnauthorizedAccessException">As above.</exception>
    public RotatingLogFile(string path, long maxBytes)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite,
            BufferSize = 0,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        _current = new FileStream(path, options);
        _previous = new FileStream($"{path}.1", options);
        _maxBytes = maxBytes;
    }

    /// <exception cref="IOException">The disk is full.</exception>
    public async Task AppendAsync(ReadOnlyMemory<byte> lines)
    {
        if (_current.Length > _maxBytes)
        {
            _previous.SetLength(0);
            _current.Position = 0;
            await _current.CopyToAsync(_previous);
            _current.SetLength(0);
        }

        // During an upgrade, another process writes to the file too.
        _current.Seek(0, SeekOrigin.End);
        await _current.WriteAsync(lines);
    }

    public void Dispose()
    {
        _current.Dispose();
        _previous.Dispose();
    }
}
