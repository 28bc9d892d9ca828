using Gantry.Host.Streams;

namespace Gantry.Cli.Output;

/// <summary>
/// Reads or writes one of the three standard descriptors, unchanged. The console's own streams initialize the terminal,
/// which takes longer than a short command's work, and edit lines themselves, so that single keys would never reach a
/// remote raw terminal. A FileStream keeps its own position in a file that is shared. On Windows, this only writes.
/// </summary>
internal sealed class FileDescriptorStream(int descriptor) : UnseekableStream
{
    public override int Read(Span<byte> buffer) =>
        OperatingSystem.IsWindows() ? throw new NotSupportedException() : FileDescriptorIo.Read(descriptor, buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <exception cref="OutputClosedException">
    /// The reader has closed the output, or the descriptor was closed before the start.
    /// </exception>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            if (OperatingSystem.IsWindows())
                WindowsConsole.Write(descriptor, buffer);
            else
                FileDescriptorIo.Write(descriptor, buffer);
        }
        catch (FileDescriptorException ex)
        {
            throw ex.IsClosed
                ? new OutputClosedException()
                : new CliException(ExitCode.Error, $"Cannot write the output: {ex.Message.TrimEnd('.')}.");
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    // Writes synchronously: we have to wait for the reader anyway, and a thread of the pool would not help.
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }
}
