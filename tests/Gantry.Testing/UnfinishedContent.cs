using System.Net;

namespace Gantry.Testing;

/// <summary>A request body of unknown length that sends some bytes, and ends only when a task does.</summary>
internal sealed class UnfinishedContent(int bytes, Task finish) : HttpContent
{
    private readonly TaskCompletionSource _sent = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the connection has taken the bytes.</summary>
    public Task Sent => _sent.Task;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        throw new NotSupportedException();

    protected override async Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancellationToken
    )
    {
        await stream.WriteAsync(new byte[bytes], cancellationToken);
        await stream.FlushAsync(cancellationToken);
        _sent.TrySetResult();
        try
        {
            await finish.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException ex)
        {
            // HttpClient reports a reset during a write as HttpRequestException, and would pass on this one as it is.
            throw new IOException("The request has ended before its body.", ex);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
