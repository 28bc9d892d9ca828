using Gantry.Host.Streams;

namespace Gantry.Testing.Engine;

/// <summary>The connection to a process that writes its output only after it has read all its input.</summary>
internal sealed class InputReadingConnection(Stream output, Action<byte[]> onInput) : UnseekableStream
{
    private readonly List<byte> _input = [];
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void CloseInput()
    {
        if (!_closed.Task.IsCompleted)
            onInput([.. _input]);
        _closed.TrySetResult();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await _closed.Task.WaitAsync(cancellationToken);
        return await output.ReadAsync(buffer, cancellationToken);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _input.AddRange(buffer.Span);
        return ValueTask.CompletedTask;
    }
}
