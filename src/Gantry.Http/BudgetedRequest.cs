using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gantry.Http;

/// <summary>An open request of a <see cref="BudgetedConnection"/>, and the most that it can hold.</summary>
internal sealed class BudgetedRequest
{
    /// <summary>Roughly Kestrel's objects for one stream of HTTP/2.</summary>
    private const int StreamBytes = 8 << 10;

    /// <summary>Without a length: more than the server keeps of a body that anybody may send, and more than a stream's window.</summary>
    private const int MaxUnknownBodyBytes = 1 << 20;

    private readonly HttpContext _http;

    public BudgetedRequest(BudgetedConnection connection, HttpContext http)
    {
        Connection = connection;
        _http = http;
        var request = http.Request;
        if (http.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody)
            MaxBodyBytes = Math.Min(request.ContentLength ?? MaxUnknownBodyBytes, MaxUnknownBodyBytes);
        if (!HttpProtocol.IsHttp2(request.Protocol))
        {
            Http1BodyBytes = request.ContentLength;
            return;
        }

        ExtraBytes = StreamBytes + http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Length;
        foreach (var (name, values) in request.Headers)
        {
            foreach (var value in values)
                ExtraBytes += name.Length + value!.Length;
        }
    }

    public BudgetedConnection Connection { get; }

    /// <summary>What it holds besides the bytes on the wire: the headers of HTTP/2, and what was charged. Guarded by the connection's lock.</summary>
    public long ExtraBytes { get; set; }

    public long MaxBodyBytes { get; }

    /// <summary>The announced length of an HTTP/1 body, which the server reads even after its response.</summary>
    public long? Http1BodyBytes { get; }

    /// <summary>The stream of HTTP/2 on which the response has yet to be sent; null if there is none.</summary>
    public int? FindOpenStream() =>
        HttpProtocol.IsHttp2(_http.Request.Protocol) && !_http.RequestAborted.IsCancellationRequested
            ? _http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId
            : null;

    /// <summary>How many bytes the connection had received before this request.</summary>
    public long Start { get; set; }

    /// <summary>Guarded by the connection's lock.</summary>
    public bool IsExempt { get; set; }

    public void Exempt() => Connection.Exempt(this);

    public void End() => Connection.End(this);

    public void Abort() => _http.Abort();
}
