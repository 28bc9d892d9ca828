using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Networks;

namespace Gantry.SystemTests.Ingress;

/// <summary>
/// Sends one <see cref="Exchange"/> through a proxy, and collects what the service and the client have seen.
/// </summary>
internal sealed class ExchangeRun(Exchange exchange)
{
    public Exchange Exchange => exchange;

    /// <summary>By aspect, for example <c>target</c> or <c>response header etag</c>.</summary>
    public ConcurrentDictionary<string, string> Seen { get; } = new();

    public TaskCompletionSource RequestBodyBegun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource ResponseBegun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource ResponseBodyBegun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Note(string aspect, string value) =>
        Seen.AddOrUpdate(aspect.ToLowerInvariant(), value, (_, earlier) => $"{earlier}\n{value}");

    public void Note(string aspect, byte[] body) =>
        Note(aspect, $"{body.Length} bytes, {Convert.ToHexString(SHA256.HashData(body))}");

    public async Task SendAsync(HttpMessageInvoker client, (int Http, int Https) ports, CancellationToken ct)
    {
        using var request = CreateRequest(
            exchange.IsHttp2 ? $"https://127.0.0.1:{ports.Https}" : $"http://127.0.0.1:{ports.Http}"
        );
        using var response = await client.SendAsync(request, ct);
        ResponseBegun.SetResult();
        Note("status", $"{(int)response.StatusCode}");
        await using var stream = await response.Content.ReadAsStreamAsync(ct);
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols)
            await stream.WriteAsync(Encoding.ASCII.GetBytes("hello\n"), ct);
        using var body = new MemoryStream();
        var first = new byte[1];
        await body.WriteAsync(first.AsMemory(0, await stream.ReadAsync(first, ct)), ct);
        ResponseBodyBegun.SetResult();
        await stream.CopyToAsync(body, ct);

        Note("response body", body.ToArray());
        foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
            Note($"response header {name}", string.Join('\n', values));
        foreach (var (name, values) in response.TrailingHeaders.NonValidated)
            Note($"response trailer {name}", $"{values}");
    }

    private HttpRequestMessage CreateRequest(string origin)
    {
        var url = VerbatimUri.Create(origin, exchange.Target);
        var request = new HttpRequestMessage(new HttpMethod(exchange.Method), url)
        {
            Version = exchange.IsHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = exchange.Request.Body is { } body ? new Upload(this, body) : null,
        };

        // Without an Accept-Encoding, Caddy adds its own and decodes the response.
        foreach (
            var (name, value) in exchange.Request.Headers.Concat([
                ("Host", exchange.Host),
                ("Accept-Encoding", "gzip, br"),
            ])
        )
        {
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content!.Headers.TryAddWithoutValidation(name, value);
        }

        return request;
    }

    private sealed class Upload(ExchangeRun run, byte[] body) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            throw new NotSupportedException();

        protected override async Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        )
        {
            var isPaced = run.Exchange.Pattern == ExchangePattern.PacedRequest;
            if (isPaced)
            {
                await stream.WriteAsync(body.AsMemory(0, 1), cancellationToken);
                await stream.FlushAsync(cancellationToken);
                await run.RequestBodyBegun.Task.WaitAsync(cancellationToken);
            }

            await stream.WriteAsync(body.AsMemory(isPaced ? 1 : 0), cancellationToken);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = body.Length;
            return !run.Exchange.Request.IsChunked;
        }
    }
}
