using System.IO.Pipelines;
using Gantry.Host.Streams;
using Gantry.Http;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Manager.Transport.Grpc;

/// <summary>A request to the REST API inside the process, with the connection and the credentials of a gRPC call.</summary>
internal sealed class RestExchange
    : HttpResponseFeature,
        IHttpRequestLifetimeFeature,
        IHttpRequestBodyDetectionFeature,
        IAsyncDisposable
{
    // No cookies, and nothing with which a caller could pass for a manager.
    private static readonly string[] CopiedHeaders =
    [
        "Authorization",
        "Host",
        "If-Match",
        "If-None-Match",
        "Prefer",
        FailoverProtocol.IdempotencyKeyHeader,
    ];

    private readonly Pipe _response = new(new PipeOptions(useSynchronizationContext: false));
    private readonly CancellationTokenSource _aborted;
    private readonly ResponseStream _stream;
    private readonly Task _served;

    /// <summary>Starts the request.</summary>
    public RestExchange(RequestDelegate serve, RestRequest request, HttpContext call, CancellationToken ct)
    {
        _aborted = CancellationTokenSource.CreateLinkedTokenSource(ct);
        _stream = new ResponseStream(_response.Writer);
        (RequestAborted, CanHaveBody) = (_aborted.Token, request.Body is not null);
        _served = ServeAsync(serve, CreateContext(request, call));
    }

    public override bool HasStarted => _stream.HasData;

    public bool CanHaveBody { get; }

    public CancellationToken RequestAborted { get; set; }

    public void Abort() => _aborted.Cancel();

    /// <summary>Waits until the status and the headers are final.</summary>
    /// <returns>The body. Reading it throws <see cref="IOException"/> if the response was aborted.</returns>
    public async Task<Stream> WaitForResponseAsync(CancellationToken ct)
    {
        _response.Reader.AdvanceTo((await _response.Reader.ReadAsync(ct)).Buffer.Start);
        return _response.Reader.AsStream(leaveOpen: true);
    }

    public async ValueTask DisposeAsync()
    {
        await _aborted.CancelAsync();
        await _response.Reader.CompleteAsync();
        await _served;
        await _stream.DisposeAsync();
        _aborted.Dispose();
    }

    private DefaultHttpContext CreateContext(RestRequest request, HttpContext call)
    {
        var http = new DefaultHttpContext();
        http.Features.Set(call.Features.GetRequiredFeature<IHttpConnectionFeature>());
        http.Features.Set<IHttpResponseFeature>(this);
        http.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(_stream));
        http.Features.Set<IHttpRequestLifetimeFeature>(this);
        http.Features.Set<IHttpRequestBodyDetectionFeature>(this);
        ConnectionBudget.Share(call, http);
        var rest = http.Request;
        (rest.Protocol, rest.Scheme, rest.Method) = (HttpProtocol.Http11, call.Request.Scheme, request.Method);
        (rest.Path, rest.QueryString) = (new PathString(request.Path), request.Query);
        foreach (var name in CopiedHeaders)
            rest.Headers[name] = call.Request.Headers[name];
        if (request.Body is { } body)
            (rest.Body, rest.ContentLength, rest.ContentType) = (
                new MemoryStream(body),
                body.Length,
                "application/json"
            );
        return http;
    }

    private async Task ServeAsync(RequestDelegate serve, HttpContext http)
    {
        var isComplete = false;
        try
        {
            await serve(http);
            await http.Response.CompleteAsync();
            isComplete = !_aborted.IsCancellationRequested;
        }
        finally
        {
            await _response.Writer.CompleteAsync(isComplete ? null : new IOException("The response was aborted."));
        }
    }

    private sealed class ResponseStream(PipeWriter writer) : UnseekableStream
    {
        public bool HasData { get; private set; }

        public override bool CanRead => false;

        public override bool CanWrite => true;

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken ct = default)
        {
            HasData = true;
            await writer.WriteAsync(buffer, ct);
        }
    }
}
