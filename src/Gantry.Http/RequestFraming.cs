using Microsoft.AspNetCore.Http;

namespace Gantry.Http;

/// <summary>Where the body of a request ends (RFC 9112, 6.1).</summary>
public static class RequestFraming
{
    /// <summary>Tells the client why its request was refused.</summary>
    public const string AmbiguousMessage =
        "The length of the request is ambiguous. Send either Content-Length or Transfer-Encoding: chunked.";

    /// <summary>
    /// Whether a proxy in front may have seen another end than Kestrel. What follows would then be a request that it never
    /// saw, so the caller must refuse this one and close the connection.
    /// </summary>
    public static bool IsAmbiguous(HttpRequest request)
    {
        var encoding = request.Headers.TransferEncoding;
        if (encoding.Count == 0)
            return false;

        // Kestrel keeps the Content-Length of a chunked request under another name.
        return request.Headers.ContainsKey("X-Content-Length")
            || HttpProtocol.IsHttp10(request.Protocol)
            || !encoding.ToString().Equals("chunked", StringComparison.OrdinalIgnoreCase);
    }
}
