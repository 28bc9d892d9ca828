namespace Gantry.Worker.Docker;

/// <summary>
/// The connection to a process started by exec: read its output from <see cref="ReadOutputAsync"/>, write its input.
/// One reader and one writer at a time.
/// </summary>
/// <param name="stream">Bidirectional; disposed with the session.</param>
/// <param name="tty">With a terminal the output has no frames: everything is standard output.</param>
/// <param name="closeInput">Shuts down only the sending half, which the process sees as end of file.</param>
/// <param name="createError">Creates the exception for malformed output.</param>
internal sealed class ExecProcessConnection(
    Stream stream,
    bool tty,
    Action closeInput,
    Func<string, EngineException> createError
) : IAsyncDisposable
{
    private readonly OutputFrameReader _reader = new(stream, createError);

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken ct) => stream.WriteAsync(bytes, ct);

    /// <summary>
    /// Closes the process's input; its output continues. Idempotent. With a terminal send 4 (Ctrl-D) instead.
    /// </summary>
    public void CloseInput() => closeInput();

    /// <summary>Ends when the process exits.</summary>
    public IAsyncEnumerable<OutputFrame> ReadOutputAsync(CancellationToken ct) => _reader.ReadAsync(tty, ct);

    public ValueTask DisposeAsync() => stream.DisposeAsync();
}
