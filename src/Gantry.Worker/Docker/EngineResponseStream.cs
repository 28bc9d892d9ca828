using Gantry.Host.Streams;

namespace Gantry.Worker.Docker;

/// <summary>
/// The body of a streamed response. A broken connection throws an <see cref="EngineException"/>, and so does a silence
/// longer than <paramref name="idleTimeout"/> (null: no limit).
/// </summary>
/// <param name="owner">Disposed together with the stream: the response or the connection.</param>
internal sealed class EngineResponseStream(
    Stream inner,
    EngineCallDescription call,
    EngineAddress engine,
    TimeSpan? idleTimeout,
    TimeProvider time,
    IDisposable owner
) : UnseekableStream
{
    public override bool CanWrite => inner.CanWrite;

    public EngineException CreateBrokenStreamError(string reason) =>
        EngineException.CreateUnreachable(call, engine, reason, cause: null);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var timer = idleTimeout is { } span ? new CancellationTokenSource(span, time) : null;
        using var linkedCts = timer is null
            ? null
            : CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timer.Token);
        try
        {
            return await inner.ReadAsync(buffer, linkedCts?.Token ?? cancellationToken);
        }
        catch (Exception)
            when (timer is { IsCancellationRequested: true } && !cancellationToken.IsCancellationRequested)
        {
            throw EngineException.CreateTimeout(call, engine, idleTimeout ?? default);
        }
        catch (Exception ex) when (EngineExceptionMapper.Translate(ex, call, engine) is { } fault)
        {
            // A cancelled read of a raw connection sometimes ends in an IOException.
            cancellationToken.ThrowIfCancellationRequested();
            throw fault;
        }
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            await inner.WriteAsync(buffer, cancellationToken);
        }
        catch (Exception ex) when (EngineExceptionMapper.Translate(ex, call, engine) is { } fault)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw fault;
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            inner.Dispose();
            owner.Dispose();
        }

        base.Dispose(disposing);
    }
}
