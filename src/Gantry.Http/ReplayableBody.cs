using Gantry.Host.Streams;

namespace Gantry.Http;

/// <summary>Passes a request body on as it arrives, and keeps a copy of a short one for another attempt.</summary>
public sealed class ReplayableBody(Stream body) : UnseekableStream
{
    private const int MaxKeptBytes = 64 << 10;

    /// <summary>It grows with what has arrived, whatever length the client has announced. Null if that is too much.</summary>
    private MemoryStream? _copy = new();

    public override bool CanWrite => false;

    /// <summary>Called for each part that arrives from the client, with the size of the copy in bytes.</summary>
    public Action<long>? OnProgress { get; init; }

    /// <summary>Called when all of the body has arrived.</summary>
    public Action? OnEnd { get; init; }

    private long KeptBytes => _copy?.Length ?? 0;

    /// <returns>False if a part of the body has been passed on without a copy.</returns>
    public bool TryRewind()
    {
        _copy?.Position = 0;
        return _copy is not null;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_copy is not null && _copy.Position < _copy.Length)
            return await _copy.ReadAsync(buffer, cancellationToken);

        // An empty buffer only waits for data.
        var count = await body.ReadAsync(buffer, cancellationToken);
        if (buffer.IsEmpty)
            return 0;
        if (KeptBytes + count > MaxKeptBytes)
            _copy = null;
        _copy?.Write(buffer.Span[..count]);
        if (count > 0)
            OnProgress?.Invoke(KeptBytes);
        else
            OnEnd?.Invoke();
        return count;
    }
}
