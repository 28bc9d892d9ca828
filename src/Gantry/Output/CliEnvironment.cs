using Gantry.Model.Wire;

namespace Gantry.Output;

/// <summary>Everything outside the process that a command uses. Tests provide their own.</summary>
/// <param name="Variable">Returns null if the variable is not set.</param>
/// <param name="InIsTerminal">True if a user can answer questions.</param>
/// <param name="OutIsTerminal">True if a user sees the output, so that colours and redrawn lines make sense.</param>
/// <param name="Columns">Width of the terminal, queried on each call.</param>
internal sealed record CliEnvironment(
    Func<string, string?> Variable,
    Func<string> CurrentDirectory,
    Stream In,
    Stream OutBytes,
    Stream ErrorBytes,
    bool InIsTerminal,
    bool OutIsTerminal,
    Func<int> Columns,
    TimeProvider Time)
{
    public string WorkingDirectory => CurrentDirectory();

    public TextWriter Out { get; } = new StreamWriter(OutBytes, bufferSize: 4096) { AutoFlush = false };

    public TextWriter Error { get; } = new StreamWriter(ErrorBytes, bufferSize: 256) { AutoFlush = true };

    /// <summary>Follows no-color.org: any non-empty value of NO_COLOR turns colours off.</summary>
    public bool UsesColour => OutIsTerminal && Variable("NO_COLOR") is null or "" && Variable("TERM") != "dumb";

    public static CliEnvironment OfProcess() => new(
        Environment.GetEnvironmentVariable,
        () => Environment.CurrentDirectory,
        new FileDescriptorStream(Terminal.StandardInput),
        new FileDescriptorStream(Terminal.StandardOutput),
        new FileDescriptorStream(Terminal.StandardError),
        Terminal.Is(Terminal.StandardInput),
        Terminal.Is(Terminal.StandardOutput),
        () => Terminal.SizeOf(Terminal.StandardOutput)?.Columns ?? 80,
        TimeProvider.System);
}

/// <summary>
/// Reads or writes one of the three standard descriptors, unchanged. The console's own streams initialize the terminal,
/// which takes longer than a short command's work, and edit lines themselves, so that single keys would never reach a
/// remote raw terminal. A FileStream keeps its own position in a file that is shared.
/// </summary>
internal sealed class FileDescriptorStream(int descriptor) : UnseekableStream
{
    public override int Read(Span<byte> buffer) => FileDescriptorIo.Read(descriptor, buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <exception cref="OutputClosedException">The reader has closed the output, or the descriptor was closed before the start.</exception>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            FileDescriptorIo.Write(descriptor, buffer);
        }
        catch (FileDescriptorException e)
        {
            throw e.IsClosed ? new OutputClosedException() : new CliException(ExitCode.Error, $"Cannot write the output: {e.Message}.");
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
