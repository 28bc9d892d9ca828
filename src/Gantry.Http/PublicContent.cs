using System.Collections.Concurrent;
using System.IO.Compression;
using Microsoft.AspNetCore.Http;

namespace Gantry.Http;

/// <summary>
/// Sends files that anybody may ask for. Kestrel copies all that it is given and keeps it until the client reads, so they
/// are written in small parts, from memory that all requests share.
/// </summary>
public static class PublicContent
{
    private const int PartBytes = 8 << 10;

    private static readonly ConcurrentDictionary<string, Lazy<byte[]>> Decompressed = [];

    public static async Task SendAsync(HttpContext http, ReadOnlyMemory<byte> content)
    {
        if (!Begin(http, content.Length))
            return;
        for (var start = 0; start < content.Length; start += PartBytes)
            await http.Response.Body.WriteAsync(
                content.Slice(start, Math.Min(PartBytes, content.Length - start)),
                http.RequestAborted
            );
    }

    /// <param name="resource">An embedded resource.</param>
    public static Task SendAsync(HttpContext http, Stream resource) =>
        Begin(http, resource.Length)
            ? resource.CopyToAsync(http.Response.Body, PartBytes, http.RequestAborted)
            : Task.CompletedTask;

    /// <summary>Sends an embedded resource that is compressed with Brotli, as it is if the client can read that.</summary>
    /// <param name="name">Identifies the resource in this process.</param>
    public static Task SendCompressedAsync(HttpContext http, string name, Stream resource)
    {
        http.Response.Headers.Vary = "Accept-Encoding";
        if (!http.Request.Headers.AcceptEncoding.ToString().Contains("br", StringComparison.OrdinalIgnoreCase))
            return SendAsync(http, Decompress(name, resource));
        http.Response.Headers.ContentEncoding = "br";
        return SendAsync(http, resource);
    }

    /// <summary>Returns the content of such a resource, which is kept from its first use on.</summary>
    public static byte[] Decompress(string name, Stream resource) =>
        Decompressed
            .GetOrAdd(name, static (_, compressed) => new Lazy<byte[]>(() => ReadAll(compressed)), resource)
            .Value;

    private static byte[] ReadAll(Stream compressed)
    {
        using var brotli = new BrotliStream(compressed, CompressionMode.Decompress, leaveOpen: true);
        using var plain = new MemoryStream();
        brotli.CopyTo(plain);
        return plain.ToArray();
    }

    /// <returns>Whether the response has a body.</returns>
    private static bool Begin(HttpContext http, long length)
    {
        http.Response.ContentLength = length;
        ConnectionBudget.Charge(http, Math.Min(length, 2 * PartBytes));
        return !HttpMethods.IsHead(http.Request.Method);
    }
}
