using System.Buffers;
using System.Text.Json.Serialization.Metadata;
using Gantry.Host.Streams;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Masking;

/// <summary>
/// A response body that masks its JSON documents. The API writes each on one line: alone, as a line of a log, or as the data
/// of a server-sent event. Other types of content pass unchanged.
/// </summary>
internal sealed class MaskingStream(HttpResponse response, Stream inner, JsonMasker masker) : UnseekableStream
{
    private const string EventStream = "text/event-stream";
    private const string ProblemContentType = "application/problem+json";

    private readonly ArrayBufferWriter<byte> _line = new();
    private readonly ArrayBufferWriter<byte> _output = new();

    public override bool CanRead => false;

    private static ReadOnlySpan<byte> DataField => "data: "u8;

    private bool HasJson =>
        response.ContentType is { } type && (type == EventStream || type.Contains("json", StringComparison.Ordinal));

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!HasJson)
            return inner.WriteAsync(buffer, cancellationToken);
        if (!response.HasStarted)
            response.ContentLength = null;

        var rest = buffer.Span;
        for (var end = rest.IndexOf((byte)'\n'); end >= 0; end = rest.IndexOf((byte)'\n'))
        {
            _line.Write(rest[..end]);
            MaskLine();
            _output.Write("\n"u8);
            rest = rest[(end + 1)..];
        }

        _line.Write(rest);
        return SendAsync(cancellationToken);
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    /// <summary>Sends the last document, which no line feed ends.</summary>
    public ValueTask FinishAsync(CancellationToken ct)
    {
        MaskLine();
        return SendAsync(ct);
    }

    private void MaskLine()
    {
        var line = _line.WrittenMemory;
        var start = response.ContentType == EventStream ? FindEventData(line.Span) : 0;
        _output.Write(line.Span[..start]);
        if (start < line.Length)
            masker.Mask(line[start..], FindType(), _output);
        _line.ResetWrittenCount();
    }

    private JsonTypeInfo? FindType()
    {
        var http = response.HttpContext;
        if (response.ContentType == ProblemContentType)
            return ApiJsonContext.Default.ApiProblem;
        if (response.ContentType == EventStream)
            return http.Features.Get<ServerSentEventWriter>()?.DataType;

        var declared = http.GetEndpoint()?.Metadata.GetMetadata<RouteMetadata>()?.Response;
        return declared is null ? null : ApiJsonContext.Default.GetTypeInfo(declared);
    }

    private static int FindEventData(ReadOnlySpan<byte> line) =>
        line.StartsWith(DataField) ? DataField.Length : line.Length;

    private async ValueTask SendAsync(CancellationToken ct)
    {
        if (_output.WrittenCount > 0)
            await inner.WriteAsync(_output.WrittenMemory, ct);
        _output.ResetWrittenCount();
    }
}
