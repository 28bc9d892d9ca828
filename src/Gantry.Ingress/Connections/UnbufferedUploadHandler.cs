using System.Net;
using Gantry.Host.Streams;

namespace Gantry.Ingress.Connections;

/// <summary>
/// Sends each part of a request body when it arrives. <see cref="SocketsHttpHandler"/> would wait until its buffer is
/// full.
/// </summary>
internal sealed class UnbufferedUploadHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (request.Content is { Headers.ContentLength: not 0 } content)
        {
            request.Content = new FlushingContent(content);
            foreach (var (name, values) in content.Headers.NonValidated)
                request.Content.Headers.TryAddWithoutValidation(name, values);
        }

        return base.SendAsync(request, cancellationToken);
    }

    private sealed class FlushingContent(HttpContent content) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        )
        {
            await using var output = new FlushingStream(stream, hasLength: content.Headers.ContentLength is not null);
            await content.CopyToAsync(output, context, cancellationToken);

            // YARP keeps a failed write to itself. The handler would wait for the response to a request that was never sent.
            if (output.Failure is { } failure)
                throw new IOException("The request was not sent.", failure);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }

    private sealed class FlushingStream(Stream stream, bool hasLength) : UnseekableStream
    {
        public UndeliveredRequestException? Failure { get; private set; }

        // YARP flushes the headers before it reads the body. A short request must be one packet instead: a task whose listen
        // queue is full resets a connection whose first packet it has dropped. A stream of unknown length may have no data yet.
        public override Task FlushAsync(CancellationToken cancellationToken) =>
            hasLength ? Task.CompletedTask : SendAsync(ReadOnlyMemory<byte>.Empty, cancellationToken).AsTask();

        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        ) => SendAsync(buffer, cancellationToken);

        private async ValueTask SendAsync(ReadOnlyMemory<byte> buffer, CancellationToken ct)
        {
            try
            {
                if (!buffer.IsEmpty)
                    await stream.WriteAsync(buffer, ct);
                await stream.FlushAsync(ct);
            }
            catch (UndeliveredRequestException e)
            {
                Failure = e;
                throw;
            }
        }
    }
}
