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

        protected override Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        ) =>
            content.CopyToAsync(
                new FlushingStream(stream, hasLength: content.Headers.ContentLength is not null),
                context,
                cancellationToken
            );

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }

    private sealed class FlushingStream(Stream stream, bool hasLength) : UnseekableStream
    {
        // YARP flushes the headers before it reads the body. A short request must be one packet instead: a task whose listen
        // queue is full resets a connection whose first packet it has dropped. A stream of unknown length may have no data yet.
        public override Task FlushAsync(CancellationToken cancellationToken) =>
            hasLength ? Task.CompletedTask : stream.FlushAsync(cancellationToken);

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            await stream.WriteAsync(buffer, cancellationToken);
            await stream.FlushAsync(cancellationToken);
        }
    }
}
