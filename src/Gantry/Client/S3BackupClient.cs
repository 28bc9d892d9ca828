using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.Model.Wire;
using Gantry.Output;

namespace Gantry.Client;

/// <summary>A backup that is kept as an object in S3 storage, of Amazon or another provider.</summary>
internal sealed partial class S3BackupClient : IDisposable
{
    public const string Scheme = "s3://";

    private readonly HttpClient _http = new() { Timeout = Timeout.InfiniteTimeSpan };
    private readonly S3RequestSigner _signature;
    private readonly TimeProvider _time;
    private readonly string _place;
    private readonly string _address;

    /// <param name="place"><c>s3://BUCKET/KEY</c></param>
    /// <param name="endpoint">URL of the server; null: as the variables say, or Amazon's.</param>
    /// <param name="variable">Returns the value of an environment variable.</param>
    /// <exception cref="CliException">The place is invalid, or the variables with the access key are missing.</exception>
    public S3BackupClient(string place, string? endpoint, Func<string, string?> variable, TimeProvider time)
    {
        if (place[Scheme.Length..].Split('/', 2) is not [{ Length: > 0 } bucket, { Length: > 0 } key])
            throw CliException.Usage($"{place} is not a valid S3 URL. Use s3://BUCKET/KEY.");
        if (variable("AWS_ACCESS_KEY_ID") is not { Length: > 0 } id || variable("AWS_SECRET_ACCESS_KEY") is not { Length: > 0 } secret)
            throw CliException.Usage($"No S3 access key is set for {place}.", "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
        var region = variable("AWS_REGION") ?? variable("AWS_DEFAULT_REGION") ?? "us-east-1";
        var server = endpoint ?? variable("AWS_ENDPOINT_URL_S3") ?? variable("AWS_ENDPOINT_URL") ?? $"https://s3.{region}.amazonaws.com";
        if (!Uri.TryCreate(server, UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https"))
            throw CliException.Usage($"'{server}' is not a valid URL of an S3 server.", "Use https://HOST[:PORT].");

        // The bucket in the path and not in the host name: every provider accepts that.
        _address = $"{server.TrimEnd('/')}/{bucket}/{string.Join('/', key.Split('/').Select(Uri.EscapeDataString))}";
        _signature = new S3RequestSigner(id, secret, variable("AWS_SESSION_TOKEN") is { Length: > 0 } token ? token : null, region);
        (_place, _time) = (place, time);
    }

    /// <summary>Writes the object. An earlier one stays if this fails.</summary>
    /// <exception cref="CliException">The storage refuses it, or cannot be reached.</exception>
    public async Task WriteAsync(Func<Stream, Task> write, CancellationToken ct)
    {
        using var begun = await SendAsync(HttpMethod.Post, "?uploads=", default, ct);
        var id = Element("UploadId", await begun.Content.ReadAsStringAsync(ct)) ?? throw Failed("the server did not start the upload");
        var upload = $"uploadId={Uri.EscapeDataString(id)}";
        var isComplete = false;
        try
        {
            await using var parts = new S3MultipartUpload(async (number, part) =>
            {
                using var sent = await SendAsync(HttpMethod.Put, $"?partNumber={number}&{upload}", part, ct);
                return sent.Headers.ETag?.ToString() ?? throw Failed($"the server did not confirm part {number}");
            });
            await write(parts);
            var list = string.Concat((await parts.EndAsync()).Select((tag, i) => $"<Part><PartNumber>{i + 1}</PartNumber><ETag>{WebUtility.HtmlEncode(tag)}</ETag></Part>"));
            using var ended = await SendAsync(HttpMethod.Post, $"?{upload}", Encoding.UTF8.GetBytes($"<CompleteMultipartUpload>{list}</CompleteMultipartUpload>"), ct);

            // The status is sent before the parts are joined, so an error may follow it.
            var answer = await ended.Content.ReadAsStringAsync(ct);
            isComplete = Element("Code", answer) is null ? true : throw Failed(Element("Message", answer) ?? answer);
        }
        finally
        {
            // Its parts would be kept, and charged, for ever.
            if (!isComplete)
                (await SendAsync(HttpMethod.Delete, $"?{upload}", default, CancellationToken.None)).Dispose();
        }
    }

    /// <exception cref="CliException">There is no such object, or the storage cannot be reached.</exception>
    public async Task<Stream> OpenAsync(CancellationToken ct) =>
        await (await SendAsync(HttpMethod.Get, "", default, ct)).Content.ReadAsStreamAsync(ct);

    public void Dispose() => _http.Dispose();

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string query, ReadOnlyMemory<byte> body, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(method, _address + query);
        _signature.Sign(request, S3RequestSigner.HashOf(body.Span), _time.GetUtcNow());
        if (method != HttpMethod.Get)
            request.Content = new ReadOnlyMemoryContent(body);
        HttpResponseMessage answer;
        try
        {
            answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
        }
        catch (HttpRequestException unreachable)
        {
            throw Failed(unreachable.Message);
        }

        if (answer.IsSuccessStatusCode)
            return answer;
        using (answer)
        {
            var error = await answer.Content.ReadAsStringAsync(ct);
            throw Failed(Element("Message", error) ?? Element("Code", error) ?? $"status {(int)answer.StatusCode}");
        }
    }

    private CliException Failed(string reason) =>
        new(ExitCode.Error, $"The S3 request for {_place} failed: {reason.TrimEnd('.')}.", "Check the S3 URL, the access key and the region (AWS_REGION).");

    private static string? Element(string name, string xml) =>
        Elements().Matches(xml).FirstOrDefault(m => m.Groups[1].Value == name) is { } found ? WebUtility.HtmlDecode(found.Groups[2].Value) : null;

    [GeneratedRegex("<(UploadId|Code|Message)>([^<]*)</")]
    private static partial Regex Elements();
}

/// <summary>Uploads what is written to it in parts, because the size of an archive is not known before its end.</summary>
/// <param name="send">Sends the part with this number, from 1, and returns its tag.</param>
internal sealed class S3MultipartUpload(Func<int, ReadOnlyMemory<byte>, Task<string>> send) : UnseekableStream
{
    // An object has at most 10,000 parts: this is enough for 640 GB.
    private const int PartBytes = 64 << 20;

    private readonly MemoryStream _part = new();
    private readonly List<string> _tags = [];

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await _part.WriteAsync(buffer, cancellationToken);
        if (_part.Length >= PartBytes)
            await SendAsync();
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <returns>The tags of all parts, in order.</returns>
    public async Task<IReadOnlyList<string>> EndAsync()
    {
        await SendAsync();
        return _tags;
    }

    protected override void Dispose(bool disposing)
    {
        _part.Dispose();
        base.Dispose(disposing);
    }

    private async Task SendAsync()
    {
        _tags.Add(await send(_tags.Count + 1, _part.GetBuffer().AsMemory(0, (int)_part.Length)));
        _part.SetLength(0);
    }
}

/// <summary>
/// AWS Signature Version 4 for S3. Amazon's own library would do it too, but adds 4.5 MB to the binary for five kinds of
/// requests.
/// </summary>
/// <param name="Token">Of temporary credentials; null: none.</param>
internal sealed record S3RequestSigner(string KeyId, string Secret, string? Token, string Region)
{
    private const string Algorithm = "AWS4-HMAC-SHA256";

    /// <summary>Adds the signature and the headers that it covers. All headers that the request has already are signed too.</summary>
    /// <param name="bodyHash">SHA-256 of the body in lower-case hex.</param>
    /// <remarks>The query must be sorted by name, with a value for each, even if it is empty.</remarks>
    public void Sign(HttpRequestMessage request, string bodyHash, DateTimeOffset now)
    {
        var uri = request.RequestUri ?? throw new ArgumentException("The request has no URL.", nameof(request));
        var time = now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        request.Headers.Add("x-amz-content-sha256", bodyHash);
        request.Headers.Add("x-amz-date", time);
        if (Token is not null)
            request.Headers.Add("x-amz-security-token", Token);

        var headers = request.Headers.Select(h => (Name: h.Key.ToLowerInvariant(), Value: string.Join(',', h.Value))).Append((Name: "host", Value: uri.Authority))
            .OrderBy(h => h.Name, StringComparer.Ordinal).ToList();
        var names = string.Join(';', headers.Select(h => h.Name));
        var canonical = $"{request.Method}\n{uri.AbsolutePath}\n{uri.Query.TrimStart('?')}\n{string.Concat(headers.Select(h => $"{h.Name}:{h.Value}\n"))}\n{names}\n{bodyHash}";

        var scope = $"{time[..8]}/{Region}/s3/aws4_request";
        var key = scope.Split('/').Aggregate(Encoding.UTF8.GetBytes("AWS4" + Secret), (outer, part) => HMACSHA256.HashData(outer, Encoding.UTF8.GetBytes(part)));
        var signature = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"{Algorithm}\n{time}\n{scope}\n{HashOf(Encoding.UTF8.GetBytes(canonical))}"));
        request.Headers.TryAddWithoutValidation("Authorization", $"{Algorithm} Credential={KeyId}/{scope},SignedHeaders={names},Signature={Convert.ToHexStringLower(signature)}");
    }

    public static string HashOf(ReadOnlySpan<byte> body) => Convert.ToHexStringLower(SHA256.HashData(body));
}
